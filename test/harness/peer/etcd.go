package peer

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"
)

// EtcdVersion is the etcd that etcd/go.mod pins.
const EtcdVersion = "3.7.4"

// EtcdOptions configure StartEtcd. The zero value is one member with etcd's defaults in a temporary directory.
type EtcdOptions struct {
	Dir      string   // holds data and log, kept by Stop; "" is temporary, removed by Stop
	Args     []string // further arguments, for example --max-txn-ops=1024
	Addr     string   // host:port for clients; "" is a free port of 127.0.0.1
	Enter    []string // a prefix of the command, such as that of a lab.Machine
	OfPD     bool     // run the version of etcd that PD has, with etcd's defaults
	Progress Progress
}

// Etcd is a running single-member etcd.
type Etcd struct {
	*Process
	Dir     string
	client  string
	member  string // peer URL
	keep    bool
	command []string
}

// StartEtcd builds etcd on first use (about a minute), starts it on free ports of 127.0.0.1 and waits until it is
// healthy. ctx bounds the build and the start only.
func StartEtcd(ctx context.Context, options EtcdOptions) (*Etcd, error) {
	binary, err := EtcdTool(ctx, "etcd", options.Progress)
	if options.OfPD && err == nil {
		binary, err = PDEtcd(ctx, options.Progress)
	}
	if err != nil {
		return nil, err
	}
	clientPort, err := FreePort()
	if err != nil {
		return nil, err
	}
	peerPort, err := FreePort()
	if err != nil {
		return nil, err
	}
	e := &Etcd{Dir: options.Dir, keep: options.Dir != "", client: cmp.Or(options.Addr, loopback(clientPort))}
	if e.Dir == "" {
		if e.Dir, err = os.MkdirTemp("", "hquorum-etcd-"); err != nil {
			return nil, err
		}
	}
	client, member := "http://"+e.client, "http://"+loopback(peerPort)
	e.member = member
	e.command = slices.Concat(options.Enter, []string{
		binary, "--name", "test", "--data-dir", e.DataDir(),
		"--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", member, "--initial-advertise-peer-urls", member, "--initial-cluster", "test=" + member,
	}, options.Args)
	if err := e.start(ctx); err != nil {
		return nil, err
	}
	return e, nil
}

// EtcdTool returns the path of the pinned etcd, etcdctl or etcdutl, building it on first use.
func EtcdTool(ctx context.Context, name string, progress Progress) (string, error) {
	packages := map[string]string{"etcd": "go.etcd.io/etcd/server/v3", "etcdctl": "go.etcd.io/etcd/etcdctl/v3", "etcdutl": "go.etcd.io/etcd/etcdutl/v3"}
	dir, err := checkout(ctx)
	if err != nil {
		return "", err
	}
	module := filepath.Join(dir, "test/harness/peer/etcd")
	pins, err := os.ReadFile(filepath.Join(module, "go.sum"))
	if err != nil {
		return "", err
	}
	built, err := cached(ctx, name, pins, func(dir string) error {
		progress.say("building %s %s (first time only)", name, EtcdVersion)
		return buildTool(ctx, progress, module, packages[name], filepath.Join(dir, name))
	})
	return filepath.Join(built, name), err
}

// Endpoint is host:port of the client port; it stays the same over restarts.
func (e *Etcd) Endpoint() string { return e.client }

// PeerURL is where other members reach this one.
func (e *Etcd) PeerURL() string { return e.member }

// DataDir is the member's --data-dir.
func (e *Etcd) DataDir() string { return filepath.Join(e.Dir, "data") }

// Restart starts the member again with the same data and ports, ending it with Kill first if it still runs.
func (e *Etcd) Restart() error {
	if err := e.Kill(); err != nil {
		return err
	}
	return e.start(context.Background())
}

// Stop ends the member, in order if its data are kept, and removes temporary data.
func (e *Etcd) Stop() error {
	if !e.keep {
		return errors.Join(e.Kill(), os.RemoveAll(e.Dir))
	}
	if !e.Alive() {
		return nil
	}
	if err := e.Terminate(20 * time.Second); err != nil && !strings.Contains(err.Error(), "signal: terminated") {
		return err
	}
	return nil
}

func (e *Etcd) start(ctx context.Context) error {
	process, err := startProcess("etcd on "+e.client, filepath.Join(e.Dir, "etcd.log"), e.Dir, nil, e.command...)
	if err != nil {
		return err
	}
	if err := process.awaitReady(ctx, time.Minute, e.healthy); err != nil {
		return errors.Join(err, process.Kill())
	}
	e.Process = process
	return nil
}

func (e *Etcd) healthy() bool {
	client := http.Client{Timeout: 2 * time.Second}
	response, err := client.Get("http://" + e.client + "/health")
	if err != nil {
		return false
	}
	defer response.Body.Close()
	body, err := io.ReadAll(io.LimitReader(response.Body, 1<<10))
	return err == nil && strings.Contains(string(body), `"true"`)
}

// StartProxy starts etcd's grpc-proxy in front of a member that runs without EtcdOptions.Enter.
func (e *Etcd) StartProxy(ctx context.Context) (proxy *Process, address string, err error) {
	port, err := FreePort()
	if err != nil {
		return nil, "", err
	}
	address = loopback(port)
	front := &Etcd{Dir: e.Dir, client: address, command: []string{
		e.command[0], "grpc-proxy", "start", "--endpoints", e.client, "--listen-addr", address,
		"--advertise-client-url", address,
	}}
	err = front.start(ctx)
	return front.Process, address, err
}
