package datadir

import (
	"bytes"
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/etcd/verify"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// Summary describes the data in a directory before its etcd starts.
type Summary struct {
	Quorum, Member string
	Members        []bootstrap.Member
	Removed        []string // IDs
	Past           *bootstrap.Past
	// Committed is the index up to which etcd will replay its WAL. Written is when that was last written.
	Committed uint64
	Written   time.Time
	// NeverElected means that the quorum never held an election, so this member has promised nothing.
	NeverElected bool
	// Unused means that this is the quorum's only member, and that no client has written to its tree.
	Unused bool
}

func (d Dir) summarize(f *files.Files) *Summary {
	s := &Summary{Members: f.Members(), NeverElected: f.NeverElected(), Unused: d.Listed > 0 && d.isUnused(f)}
	s.Quorum, s.Member = f.IDs()
	s.Removed, s.Committed, s.Written = f.Removed(), f.Committed(), f.Written()
	generations := f.Key(verify.GenerationsKey)
	s.Past = bootstrap.DecodePast(generations.Value, generations.Modified, f.Revision())
	return s
}

// isUnused computes Summary.Unused. When in doubt it returns false: for unknown keys, a journal, or writes that
// the database has not applied.
func (d Dir) isUnused(f *files.Files) bool {
	return f.Settled() && !slices.ContainsFunc(f.Keys(), func(k files.Key) bool {
		key, ours := strings.CutPrefix(k.Name, cmp.Or(d.Prefix, verify.DefaultPrefix))
		return k.Name != verify.GenerationsKey && (!ours || !isBuiltIn(key, k.Value))
	})
}

// isBuiltIn reports whether a key contains no client data other than sessions.
func isBuiltIn(key string, value []byte) bool {
	switch kind, _, _ := record.ParseKey(key); kind {
	case record.KindHead, record.KindSum, record.KindRelay, record.KindServer, record.KindTurn:
		return true
	case record.KindMeta:
		return bytes.Equal(value, record.FormatMeta())
	case record.KindRecord:
		r, err := record.DecodeRecord(value)
		return err == nil && !slices.ContainsFunc(r.Txns, func(t record.Txn) bool {
			return slices.ContainsFunc(t.Changes, func(c record.Change) bool { return c.Path != "" })
		})
	case record.KindPage:
		builtIn := true
		err := record.DecodePage(value, func(i *record.Item) {
			builtIn = builtIn && (i.Path == "" || i.Path.Special() &&
				(i.Node == nil || i.Node.Version+i.Node.Aversion == 0))
		})
		return err == nil && builtIn
	default:
		return false
	}
}
