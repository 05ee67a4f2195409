package guard

import (
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// What the errors of Check match with errors.Is; their text says more.
var (
	// ErrAlive: the znode is that of a server that lives.
	ErrAlive = errors.New("its server lives")
	// ErrMalformed: HBase could not make sense of the znode.
	ErrMalformed = errors.New("HBase cannot use it")
)

// Op is what a client wants to do to a znode.
type Op string

// The ops.
const (
	Create Op = "create"
	Set    Op = "set"
	Delete Op = "delete"
)

// Write is a change that a client asks for.
type Write struct {
	Op   Op
	Path string
	// Data are the new ones; nil is null.
	Data []byte
	// Ephemeral says of a Create that the znode will be the client's.
	Ephemeral bool
	// Session is the client's.
	Session int64
	// Found is the znode that is at Path, nil if there is none.
	Found *Found
}

// Found is a znode as a write finds it.
type Found struct {
	Data []byte
	// Owner is the session that owns it, 0 if it is not ephemeral.
	Owner int64
	// OwnerConnected says that the owner has a connection to the quorum, or may
	// have one.
	OwnerConnected bool
}

// Tree is the rest of the quorum as a write finds it.
type Tree interface {
	// Exists reports whether there is a znode.
	Exists(path string) bool
	// OwnEphemerals gives the ephemeral znodes of the session that writes.
	OwnEphemerals() []string
}

// Policy says below which parents writes are looked at. The zero value looks
// below every znode that is the root of a cluster.
type Policy struct{ roots []string }

// New returns the policy for clusters below roots; without any it is the zero
// value. The error is znodepaths.Clean's.
func New(roots ...string) (*Policy, error) {
	clean, err := znodepaths.Clean(roots)
	if err != nil {
		return nil, err
	}
	return &Policy{clean}, nil
}

// Concerns reports whether Check may refuse a write of the znode at path. It does
// not allocate.
func (p *Policy) Concerns(path string) bool {
	_, rel, ok := znodepaths.Below(path, p.roots)
	return ok && guarded[znodes.KindAt(rel)] != ""
}

// Check returns nil if w may go on, else why not: an error that matches ErrAlive
// or ErrMalformed.
func (p *Policy) Check(w Write, t Tree) error {
	parent, rel, ok := znodepaths.Below(w.Path, p.roots)
	if !ok {
		return nil
	}
	kind := znodes.KindAt(rel)
	if guarded[kind] == "" || !p.cluster(parent, t) {
		return nil
	}
	if w.Op == Delete {
		return checkDelete(w, t, kind, parent)
	}
	// The quorum of hbase.client.zookeeper.quorum has no servers, and a persistent copy of master (ClientZKSyncer).
	copied := kind == znodes.KindMaster && !t.Exists(parent+"/rs") && !t.Exists(parent+"/backup-masters")
	return checkContent(w, kind, rel, copied)
}

// cluster reports whether parent is a cluster's: one that was given, or one that
// has what every HBase makes there before it does anything else
// (ZKWatcher.createBaseZNodes).
func (p *Policy) cluster(parent string, t Tree) bool {
	return len(p.roots) > 0 || t.Exists(parent+"/hbaseid") || t.Exists(parent+"/rs") && t.Exists(parent+"/backup-masters")
}

// guarded are the kinds of znodes whose writes are looked at, and what people call
// them.
var guarded = map[znodes.Kind]string{
	znodes.KindMaster: "active master", znodes.KindBackupMaster: "backup master",
	znodes.KindRegionServer: "region server", znodes.KindMeta: "location of hbase:meta",
}

func checkDelete(w Write, t Tree, k znodes.Kind, parent string) error {
	f := w.Found
	switch {
	case k == znodes.KindMeta, f == nil, f.Owner == 0, f.Owner == w.Session, !f.OwnerConnected:
		return nil
	case k == znodes.KindMaster && succeeds(f.Data, t, parent):
		return nil
	}
	return fmt.Errorf("%s: the %s of session 0x%x is there: %w; stop it, or let it end its session, rather than delete its znode",
		w.Path, guarded[k], uint64(f.Owner), ErrAlive)
}

// succeeds reports whether who deletes the master's znode with these data may: it
// is about to be master at the same address, or no HBase has written them.
func succeeds(data []byte, t Tree, parent string) bool {
	m, ok := znodes.Decode("master", data).Message.(payload.Master)
	if !ok {
		return true
	}
	for _, p := range t.OwnEphemerals() {
		name, below := strings.CutPrefix(p, strings.TrimSuffix(parent, "/")+"/backup-masters/")
		if !below {
			continue
		}
		if s, err := payload.ParseServerName(name); err == nil && s.SameAddress(m.Server) {
			return true
		}
	}
	return false
}

func checkContent(w Write, k znodes.Kind, rel string, copied bool) error {
	switch k {
	case znodes.KindRegionServer:
		name := strings.TrimPrefix(rel, "rs/")
		if _, err := payload.ParseServerName(name); w.Op == Create && err != nil && !znodepaths.IsServerName(name) {
			return malformed(w, k, err)
		}
	case znodes.KindMeta:
		if n, replica := strings.CutPrefix(rel, "meta-region-server-"); replica && !isNumber(n) {
			return malformed(w, k, fmt.Errorf("replica %q is no number", n))
		}
	case znodes.KindBackupMaster:
		return nil // HBase passes over a backup master that it cannot read
	}
	if k != znodes.KindMeta && !copied && w.Op == Create && !w.Ephemeral {
		return malformed(w, k, errors.New("it would stay for ever, since it is not ephemeral"))
	}
	if v := znodes.Decode(rel, w.Data); v.Err != nil {
		return malformed(w, k, v.Err)
	}
	return nil
}

func malformed(w Write, k znodes.Kind, why error) error {
	return fmt.Errorf("%s: no %s: %w: %w", w.Path, guarded[k], ErrMalformed, why)
}

// isNumber reports whether Java reads s as the number of a replica.
func isNumber(s string) bool {
	_, err := strconv.ParseUint(s, 10, 31)
	return err == nil
}
