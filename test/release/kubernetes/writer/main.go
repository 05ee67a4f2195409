// Command writer writes to the quorum at ZOOKEEPER_HOSTS all the time, in one session. Every second it
// prints the number of writes and the longest wait so far. It exits with code 1 if it loses its session.
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/quorum"
)

const node = "/writer"

func main() {
	session, _, err := zk.Connect(strings.Split(os.Getenv("ZOOKEEPER_HOSTS"), ","), 10*time.Second,
		zk.WithHostProvider(&quorum.Hosts{}), zk.WithLogger(log.New(io.Discard, "", 0)))
	if err != nil {
		log.Fatal(err)
	}
	for { // until the quorum serves
		_, err := session.Create(node, nil, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
		if err == nil || errors.Is(err, zk.ErrNodeExists) {
			break
		}
	}
	var longest time.Duration
	last, lastReport := time.Now(), time.Now()
	for writes := 1; ; {
		_, err := session.Set(node, []byte(strconv.Itoa(writes)), -1)
		if errors.Is(err, zk.ErrNoNode) || errors.Is(err, zk.ErrSessionExpired) {
			log.Fatalf("the session is lost: %v", err)
		}
		if err == nil {
			longest = max(longest, time.Since(last))
			last = time.Now()
			writes++
		}
		if time.Since(lastReport) >= time.Second {
			lastReport = time.Now()
			fmt.Printf("%d writes, %s\n", writes, max(longest, time.Since(last)))
		}
		time.Sleep(10 * time.Millisecond)
	}
}
