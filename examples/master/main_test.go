package main

import (
	"context"
	"errors"
	"log"
	"net"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/mem"
)

// lines waits for a line of the log.
type lines struct {
	want string
	seen func()
}

func (l lines) Write(b []byte) (int, error) {
	if strings.Contains(string(b), l.want) {
		l.seen()
	}
	return len(b), nil
}

func TestRun(t *testing.T) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	worked := false
	log.SetOutput(lines{"step 1", func() {
		worked = true
		cancel()
	}})
	defer log.SetOutput(os.Stderr)
	server, err := shim.New(t.Context(), shim.Config{}, mem.New())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	port, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	go func() { _ = server.Serve(port) }() // it ends with Close
	if err := run(ctx, port.Addr().String(), "/example"); !worked || !errors.Is(err, context.Canceled) {
		t.Errorf("run() = %v, and has worked: %v; want Canceled after some work", err, worked)
	}
}
