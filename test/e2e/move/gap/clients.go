package main

import (
	"bufio"
	"context"
	_ "embed"
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed Clients.java
var clientsSource []byte

// clients is a process that runs several of ZooKeeper's Java clients.
type clients struct {
	cmd   *exec.Cmd
	input io.WriteCloser
	lines *bufio.Scanner
}

func startClients(ctx context.Context, n int, servers []string) (*clients, error) {
	classpath, err := peer.Classpath(ctx, "zookeeper", nil)
	if err != nil {
		return nil, err
	}
	classes, err := peer.CompileJava(ctx, "Clients.java", clientsSource, classpath)
	if err != nil {
		return nil, err
	}
	c := &clients{cmd: exec.CommandContext(ctx, "java", "-Dorg.slf4j.simpleLogger.defaultLogLevel=off", "-cp", classes+":"+classpath, "Clients", strings.Join(servers, ","), strconv.Itoa(n))}
	c.cmd.Stderr = os.Stderr
	if c.input, err = c.cmd.StdinPipe(); err != nil {
		return nil, err
	}
	out, err := c.cmd.StdoutPipe()
	if err != nil {
		return nil, err
	}
	c.lines = bufio.NewScanner(out)
	if err := c.cmd.Start(); err != nil {
		return nil, err
	}
	if !c.lines.Scan() { // they print a line when they are ready
		return nil, errors.Join(errors.New("the clients do not start"), c.close())
	}
	return c, nil
}

// longestWaits returns each client's longest wait since the last call, in ascending order.
func (c *clients) longestWaits() ([]time.Duration, error) {
	if _, err := fmt.Fprint(c.input, "\n"); err != nil {
		return nil, err
	}
	if !c.lines.Scan() {
		return nil, errors.New("the clients have ended")
	}
	var all []time.Duration
	for ms := range strings.FieldsSeq(c.lines.Text()) {
		n, err := strconv.Atoi(ms)
		if err != nil {
			return nil, err
		}
		all = append(all, time.Duration(n)*time.Millisecond)
	}
	slices.Sort(all)
	return all, nil
}

func (c *clients) close() error { return errors.Join(c.input.Close(), c.cmd.Wait()) }
