package server

import (
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/hbase/guard"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file translates the server's options into a zkserver.Config, including the hooks that know about HBase.

// serverConfig converts the options to a zkserver.Config. process.configure adds the parts that depend on the running
// process.
func serverConfig(
	o config.Options, own *credentials, observers *supervisor.Supervisor, log zerolog.Logger,
) (zkserver.Config, error) {
	c := o.Config
	c.Log = log
	c.MaxBuffer = o.GivenMaxBuffer()
	c.MinSessionTimeout = o.MinSession()
	c.PlainTypes, c.NoReadOnly, c.NoDigest, c.Throttle.KeepStale = !o.ExtendedTypes, !o.ReadOnlyMode, !o.DigestAuth, !o.DropStale
	if o.Embedded() {
		c.DataDir = o.DataDir
	}
	c.History.Dir = historyDir(o)
	if c.MaxClientCnxns == 0 {
		c.MaxClientCnxns = -1 // 0 means no limit, as in ZooKeeper
	}
	if own.tls != nil {
		c.TLS = own.tls.Config()
	}
	if own.sasl != nil {
		c.SASL = own.sasl.Begin
	}
	err := configureHBase(&c, o, observers)
	return c, err
}

// configureHBase sets the parts of c that depend on HBase's znodes: departures, crash detection and the guard.
func configureHBase(c *zkserver.Config, o config.Options, observers *supervisor.Supervisor) error {
	parents, err := znodepaths.Clean(o.ZnodeParents)
	if err != nil {
		return err
	}
	if c.ProcessNetworks, err = o.Networks(); err != nil {
		return err
	}
	c.CountsAsMissing = func(p znode.Path) bool { return znodepaths.IsClientLookup(string(p), parents) }
	if o.KeepDepartures > 0 {
		c.Noted = znodepaths.Filter(parents)
		c.KeepDepartures = o.KeepDepartures
		c.ProcessPort, c.ProcessCluster = instance.ProcessPort, instance.ProcessCluster
		c.NoCrashDetection = !o.CrashDetection
		c.UnreachableTimeout = instance.UnreachableTimeout(o.UnreachableTimeout)
	}
	if o.Guard {
		policy, err := guard.New(parents...)
		if err != nil {
			return err
		}
		c.Guard = supervisedGuard(policy, observers.Part("guard"))
	}
	return nil
}

// historyDir returns the directory of the history, or "" if the server keeps none.
func historyDir(o config.Options) string {
	switch {
	case o.History.Age == 0:
		return ""
	case o.History.Dir != "":
		return o.History.Dir
	}
	return filepath.Join(o.DataDir, "history")
}

// guardTimeout is how long a write waits for the guard. The tree cannot change in the meantime.
const guardTimeout = 500 * time.Millisecond

// supervisedGuard returns a zkserver.Config.Guard that allows a write if the policy panics or hangs on it.
func supervisedGuard(policy *guard.Policy, part *supervisor.Part) func(conn.Guarded) error {
	check := shimsource.Guard(policy)
	return func(g conn.Guarded) error {
		if !policy.Concerns(string(g.Path)) {
			return nil
		}
		own, lent := g, &lentTree{tree: g.Tree}
		defer lent.takeBack()
		own.Data, own.Tree = slices.Clone(g.Data), lent
		refusal, _ := supervisor.Call(part, guardTimeout, func() error { return check(own) })
		return refusal
	}
}

// lentTree lets another goroutine read the tree while the lender holds the tree's lock. After takeBack, it appears
// empty.
type lentTree struct {
	mu   sync.Mutex
	tree conn.Tree
}

func (t *lentTree) takeBack() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.tree = nil
}

// Node implements conn.Tree.
func (t *lentTree) Node(p znode.Path) *tree.Node {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tree == nil {
		return nil
	}
	return t.tree.Node(p)
}

// Ephemerals implements conn.Tree.
func (t *lentTree) Ephemerals(session znode.SessionID) []znode.Path {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.tree == nil {
		return nil
	}
	return t.tree.Ephemerals(session)
}
