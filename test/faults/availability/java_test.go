//go:build linux

package availability

import (
	"bytes"
	"context"
	_ "embed"
	"fmt"
	"os"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed java/Sessions.java
var sessionsSource []byte

// clientsPerServer is the number of roles in Sessions.java.
const clientsPerServer = 5

// clients are ZooKeeper's Java clients on each server of a site.
type clients struct {
	*site
	process *peer.Process
	read    int // how many bytes of their output have been counted
}

// connect starts the clients, and waits until all are served.
func (q *site) connect() *clients {
	q.t.Helper()
	jars, err := peer.Classpath(q.t.Context(), "zookeeper", nil)
	check(q.t, err)
	classes, err := peer.CompileJava(q.t.Context(), "Sessions.java", sessionsSource, jars)
	check(q.t, err)
	args := []string{
		"-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-Dzookeeper.sasl.client=false",
		"-Djdk.net.hosts.file=/etc/hosts", // the clients' own reverse look-ups must not wait for DNS
		"Sessions",
	}
	for _, s := range q.servers {
		args = append(args, s.addr)
	}
	c := &clients{site: q}
	c.process, err = peer.Program{
		Jars: "zookeeper", Before: classes, Dir: q.dir, Name: "clients", HeapMB: 64, Enter: q.outside.Enter,
	}.Start(q.t.Context(), nil, args...)
	check(q.t, err)
	peer.EndWith(q.t, c.process.Kill)
	check(q.t, c.awaitServed(new(outcome)))
	return c
}

// count adds the clients' new output to o, and notes which of them were served.
func (c *clients) count(o *outcome, served map[string]bool) error {
	text, err := os.ReadFile(c.process.LogFile)
	if err != nil {
		return err
	}
	if !c.process.Alive() {
		return fmt.Errorf("the clients have %s", c.process.Death())
	}
	for line := range strings.Lines(string(text[c.read : bytes.LastIndexByte(text, '\n')+1])) {
		var home int
		var role, event string
		var waited time.Duration
		var at int64
		_, err := fmt.Sscan(line, &home, &role, &event, &waited, &at)
		c.read += len(line)
		if err != nil {
			continue // a notice of the JVM
		}
		waited *= time.Millisecond
		served[fmt.Sprint(role, home)] = true
		if event != "served" {
			clear(served)
		}
		if strings.HasPrefix(role, "pinned") {
			o.pinned.note(role, event)
			continue
		}
		o.noteWait(time.UnixMilli(at), waited)
		switch {
		case event == "disconnected":
			o.disconnects++
		case event == "expired":
			o.expired++
		case role == "reader":
			o.read = max(o.read, waited)
		case role == "writer":
			o.write = max(o.write, waited)
			if ended := time.UnixMilli(at); ended.After(o.began) && ended.Before(o.repaired) {
				o.writes++
			}
			if c.servers[home] != c.leader {
				o.followers = max(o.followers, waited)
			}
		}
	}
	return nil
}

// awaitServed adds the clients' output to o until every client has been served once more.
func (c *clients) awaitServed(o *outcome) error {
	served := map[string]bool{}
	err := c.count(o, served)
	if err != nil {
		return err
	}
	clear(served)
	return poll.For(c.t.Context(), waitLimit, "the clients", func(context.Context) error {
		err := c.count(o, served)
		if err == nil && len(served) < clientsPerServer*len(c.servers) {
			return fmt.Errorf("only these clients are served: %v", served)
		}
		return err
	})
}
