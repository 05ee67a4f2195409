package server

import (
	"context"
	"net"
	"path/filepath"
	"testing"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// TestNotify: a supervisor hears that the server is ready when it is, and of its end.
func TestNotify(t *testing.T) {
	dir := t.TempDir()
	socket := filepath.Join(dir, "notify")
	hears, err := net.ListenUnixgram("unixgram", &net.UnixAddr{Name: socket, Net: "unixgram"})
	if err != nil {
		t.Fatal(err)
	}
	defer hears.Close()
	if err := hears.SetDeadline(time.Now().Add(2 * time.Minute)); err != nil {
		t.Fatal(err)
	}
	hear := func() string {
		t.Helper()
		said := make([]byte, 100)
		n, err := hears.Read(said)
		if err != nil {
			t.Fatal(err)
		}
		return string(said[:n])
	}
	t.Setenv("NOTIFY_SOCKET", socket)
	address := porttest.Address(t)

	var o config.Options
	flags := pflag.NewFlagSet("", pflag.ContinueOnError)
	o.Register(flags)
	if err := flags.Parse([]string{"--listen", address, "--data-dir", filepath.Join(dir, "data")}); err != nil {
		t.Fatal(err)
	}
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	ended := make(chan error, 1)
	go func() { ended <- Run(ctx, Options{Config: o, Log: zerolog.Nop()}) }()

	if said := hear(); said != "READY=1" {
		t.Errorf("said %q", said)
	}
	conn, err := net.Dial("tcp", address)
	if err != nil {
		t.Fatal(err)
	}
	if reply, err := zkclient.SendFourLetterWord(t.Context(), conn, "ruok"); reply != "imok" {
		t.Errorf("said to be ready, and answers %q, %v", reply, err)
	}
	stop()
	if said := hear(); said != "STOPPING=1" {
		t.Errorf("said %q", said)
	}
	if err := <-ended; err != nil {
		t.Error(err)
	}
}
