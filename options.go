package hquorum

import (
	"cmp"
	"crypto/rand"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/hbasemodel/root"
	"github.com/hquorum/hquorum/internal/server/instance"
	"github.com/hquorum/hquorum/locate"
	"github.com/hquorum/hquorum/schema"
	"github.com/hquorum/hquorum/shim"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/shim/znode"
)

// The errors of this package, as errors.Is finds them. Those of the packages behind
// it stay what they are.
var (
	// ErrOptions: Open cannot use its Options.
	ErrOptions = errors.New("hquorum: bad options")
	// ErrClosed: Close was called.
	ErrClosed = errors.New("hquorum: closed")
	// ErrSession: the session is not one of this Quorum's, or has ended.
	ErrSession = errors.New("hquorum: no session of this quorum")
	// ErrNoMeta: no master has said where hbase:meta is.
	ErrNoMeta = errors.New("hquorum: nobody has said where hbase:meta is")
)

// Options say where the quorum keeps its state, and who may talk to it. One of Dir,
// Endpoints and Backend must be set; the rest has defaults.
type Options struct {
	// Dir is the directory of an etcd inside this process.
	Dir string
	// Endpoints are those of an etcd, or of TiKV's PD, host:port, which may be shared
	// with other servers of the quorum.
	Endpoints []string
	// Backend says more than either: credentials, certificates, limits, members of a
	// cluster. Prefix, MaxBuffer and Log are filled in.
	Backend backend.Options
	// Prefix is that of all keys: "/hquorum/".
	Prefix string

	// Listen is where ZooKeeper's clients connect, HBase's among them, host:port;
	// port 0 is any (Quorum.Addr tells). With Server.TLS they must speak TLS. Empty:
	// there is no port, and only this process's own sessions are served.
	Listen string
	// Parent is the cluster's (zookeeper.znode.parent): "/hbase". A job that is
	// not an HBase master must campaign under a parent of its own, such as "/my-job".
	Parent string
	// SessionTimeout is what Session asks for: 30 s. It is how long after a crash
	// others take over.
	SessionTimeout time.Duration

	// Server holds the limits of the server, see shim.Config. What it has to know of
	// HBase and of the backend (Noted, Sought, Trouble) is filled in where it is nil.
	Server shim.Config
	// Schema and Locate say how many versions of tables and how many locations are
	// kept, and the like. Where they read from is filled in.
	Schema schema.Options
	Locate locate.Options

	Log zerolog.Logger
}

const (
	defaultPrefix         = "/hquorum/"
	defaultSessionTimeout = 30 * time.Second
)

func (o Options) withDefaults() (Options, error) {
	o.Prefix = cmp.Or(o.Prefix, defaultPrefix)
	o.Parent = root.Parent(o.Parent)
	o.SessionTimeout = cmp.Or(o.SessionTimeout, defaultSessionTimeout)

	b := &o.Backend
	said := 0
	for _, is := range []bool{o.Dir != "", len(o.Endpoints) > 0, b.Embedded.Dir != "" || len(b.External.Endpoints) > 0} {
		if is {
			said++
		}
	}
	if said != 1 {
		return o, fmt.Errorf("%w: one of Dir, Endpoints and Backend must say where the etcd is", ErrOptions)
	}
	if err := etcd.CheckPrefix(o.Prefix); err != nil {
		return o, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	b.Embedded.Dir = cmp.Or(b.Embedded.Dir, o.Dir)
	if len(o.Endpoints) > 0 {
		b.External.Endpoints = o.Endpoints
	}
	b.External.Prefix, b.External.Log, b.Embedded.Log = o.Prefix, o.Log, o.Log
	b.External.MaxBuffer, b.Embedded.MaxBuffer = o.Server.MaxBuffer, o.Server.MaxBuffer

	s := &o.Server
	if s.ID == "" {
		s.ID = rand.Text()
	}
	s.Log, s.DataDir = o.Log, b.Embedded.Dir
	if s.Noted == nil {
		s.Noted = instance.Noted(nil)
	}
	if s.ProcessPort == nil {
		s.ProcessPort = instance.ProcessPort
	}
	if s.ProcessCluster == nil {
		s.ProcessCluster = instance.ProcessCluster
	}
	if s.Sought == nil {
		parents := []string{o.Parent}
		s.Sought = func(p znode.Path) bool { return root.Sought(string(p), parents) }
	}
	return o, nil
}

// path is that of a znode of the cluster's.
func (o *Options) path(name string) string {
	return strings.TrimSuffix(o.Parent, "/") + "/" + name
}
