package server

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/base/patience"
	"github.com/hquorum/hquorum/internal/server/instance"
	"github.com/hquorum/hquorum/internal/shim"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/replica"
	"github.com/hquorum/hquorum/internal/shim/rollback"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/shim/znode"
)

// lastSeen is the content of the file SEEN, in which a server on an external etcd remembers the last state of the
// tree, so that it recognises a restored or emptied etcd at its next start.
type lastSeen struct {
	Prefix string `json:"prefix"`
	// Endpoints is where the server has seen that state. Releases before 1.8.0 leave it out.
	Endpoints []string `json:"endpoints,omitempty"`
	rollback.Mark
	// Disputed means that other servers have served without that state. Only the operator can decide then. Otherwise
	// a supervisor would keep starting this server until it happens to find the others away.
	Disputed bool `json:"disputed,omitempty"`
}

// elsewhere reports whether the state was seen at none of these endpoints, and so perhaps in another etcd.
func (s lastSeen) elsewhere(endpoints []string) bool {
	return s.Endpoints != nil && !slices.ContainsFunc(endpoints, func(e string) bool {
		return slices.Contains(s.Endpoints, e)
	})
}

func seenFile(dir string) string { return filepath.Join(dir, "SEEN") }

// readSeen returns the zero value if there is no file that can be read.
func readSeen(dir string) (seen lastSeen) {
	text, _ := os.ReadFile(seenFile(dir))
	if err := json.Unmarshal(text, &seen); err != nil {
		return lastSeen{}
	}
	return seen
}

func (p *process) seenFile() string { return seenFile(p.Config.DataDir) }

// readSeen returns the zero value if the server remembers nothing about its prefix.
func (p *process) readSeen() lastSeen {
	if seen := readSeen(p.Config.DataDir); seen.Prefix == p.Config.External.Prefix {
		return seen
	}
	return lastSeen{}
}

func (p *process) writeSeen(seen lastSeen) error {
	text, _ := json.Marshal(seen) // plain data
	return overwrite(p.seenFile(), text)
}

// keepSeen updates the file every second. It ignores errors, because a stale file only weakens the check.
func (p *process) keepSeen(ctx context.Context) {
	if p.Config.Embedded() {
		return
	}
	at, written := p.Config.External, znode.Zxid(-1)
	eachSecond(ctx, func() {
		now := time.Now().Truncate(time.Second).Add(time.Second) // without a fraction, the file keeps its length
		mark := rollback.MarkOf(p.server.Replica(), now)
		seen := lastSeen{Prefix: at.Prefix, Endpoints: at.Endpoints, Mark: mark}
		if seen.Zxid == written {
			return
		}
		if err := p.writeSeen(seen); err == nil {
			written = seen.Zxid
		}
	})
}

// compareWithSeen refuses an external etcd that has lost the whole tree. If etcd lacks only the last writes that this
// server has seen, it reports the loss, and returns their last zxid.
func (p *process) compareWithSeen(ctx context.Context, s *instance.Instance) (floor znode.Zxid, err error) {
	seen := p.readSeen()
	claim, err := rollback.Check(ctx, s.Store, seen.Mark)
	gone := errors.Is(err, rollback.ErrEmpty) || errors.Is(err, rollback.ErrForeign)
	switch {
	case errors.Is(err, shim.ErrDamaged): // loading looks for an intact copy, and says what to do
		return 0, nil
	case err != nil && !gone:
		return 0, err
	case claim != nil:
		return seen.Zxid, p.reportLoss(ctx, s, claim, seen)
	case p.Join != nil: // it copies a tree
		return 0, nil
	case gone:
		return 0, p.requireRestored(ctx, s, "this server had a tree before",
			"remove "+p.seenFile()+", or give another quorum's server another --data-dir")
	case seen.Zxid == 0 && p.Config.RequireData && p.ports.relay != nil:
		// Every server with a relay stores this key. Jobs do not.
		unserved, err := replica.Holds(ctx, s.Store, store.Compare{Key: record.RelayKey})
		if !unserved {
			return 0, err
		}
		return 0, p.requireRestored(ctx, s, "--require-data is set", "start once without that option")
	}
	return 0, nil
}

// requireRestored refuses a prefix whose tree does not come from a snapshot or from a ZooKeeper. Every release writes
// the meta key once when it founds an empty tree, and at least twice when it restores one.
func (p *process) requireRestored(ctx context.Context, s *instance.Instance, why, accept string) error {
	ctx, cancel := context.WithTimeout(ctx, patience.Silence)
	defer cancel()
	meta, err := s.Backend.Client.Get(ctx, p.Config.External.Prefix+record.MetaKey)
	found := "there is no data"
	switch {
	case err != nil:
		return etcd.Classify(err, store.ErrUnavailable)
	case len(meta.Kvs) == 0:
	case meta.Kvs[0].Version > 1:
		return nil
	default:
		found = "another program has founded a new tree"
	}
	return fmt.Errorf("%s in %s, but %s: if etcd has lost the tree, %s; to continue with what is there, %s",
		found, p.Config.Location(), why, rescueAdvice(p.Config), accept)
}
