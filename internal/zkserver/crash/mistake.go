package crash

import (
	"bytes"
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"time"

	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// The notes of both topics are named after their sessions.
const (
	verdicts notes.Topic[verdict] = "verdict"
	mistakes notes.Topic[Mistake] = "mistake"
)

// verdict is written before a session is ended because of a crash, so that any server can recognise the client if it
// returns.
type verdict struct {
	Password []byte     `json:"password"` // the SHA-256 of the session's password
	Cluster  znode.Path `json:"cluster"`
	Port     string     `json:"port"`
}

// Mistake describes a process that was declared crashed, but came back with the password of its session.
type Mistake struct {
	Session znode.SessionID `json:"session"`
	Cluster znode.Path      `json:"cluster"`
	// Port is the host:port on which the process listens.
	Port     string    `json:"port"`
	Returned time.Time `json:"returned"`
	// ResumedBy names the operator who resumed detection. While it is empty, detection is paused for the cluster.
	ResumedBy string `json:"resumedBy,omitempty"`
}

func verdictOn(p *process, s *record.Session) store.Op {
	sum := sha256.Sum256(s.Password[:])
	return verdicts.Put(p.id.Hex(), verdict{Password: sum[:], Cluster: p.cluster, Port: p.names[0]})
}

func (d *Detector) returned(id znode.SessionID, password []byte) {
	v, judged := verdicts.Get(d.o.Board, id.Hex())
	if sum := sha256.Sum256(password); !judged || !bytes.Equal(sum[:], v.Password) {
		return
	}
	if _, known := d.Mistake(id); known || !d.endedAsCrashed(id) {
		return
	}
	d.o.Log.Error().Str("session", id.Hex()).Str("port", v.Port).Str("cluster", string(v.Cluster)).
		Str("hint", "find the proxy or firewall between them, then run: hquorum crash-detection resume").
		Msg("a server that was declared crashed came back: crash detection is paused for its cluster")
	d.postSoon(mistakes.Put(id.Hex(), Mistake{Session: id, Cluster: v.Cluster, Port: v.Port, Returned: time.Now()}))
}

// endedAsCrashed reports whether a verdict was carried out.
func (d *Detector) endedAsCrashed(id znode.SessionID) (crashed bool) {
	d.o.Replica.View(func(v *replica.View) {
		for ephemeral, departure := range v.Departures() {
			crashed = crashed || ephemeral.Session == id && departure.Crashed()
		}
	})
	return crashed
}

// Mistake returns the mistake that was made about a session. ok is false if none is known.
func (d *Detector) Mistake(id znode.SessionID) (m Mistake, ok bool) {
	return mistakes.Get(d.o.Board, id.Hex())
}

// Mistakes returns the mistakes that currently pause detection, oldest first.
func (d *Detector) Mistakes() []Mistake {
	all := slices.SortedFunc(maps.Values(mistakes.All(d.o.Board)), func(a, b Mistake) int {
		return a.Returned.Compare(b.Returned)
	})
	return slices.DeleteFunc(all, func(m Mistake) bool { return m.ResumedBy != "" })
}

func (d *Detector) paused(cluster znode.Path) bool {
	return slices.ContainsFunc(d.Mistakes(), func(m Mistake) bool { return m.Cluster == cluster })
}

// Resume resumes detection for a cluster, or for all clusters if cluster is empty. by names the operator, and must not
// be empty. Resume returns the mistakes that had paused detection.
func (d *Detector) Resume(ctx context.Context, cluster znode.Path, by string) ([]Mistake, error) {
	settled := slices.DeleteFunc(d.Mistakes(), func(m Mistake) bool { return cluster != "" && m.Cluster != cluster })
	var notes []store.Op
	for _, m := range settled {
		m.ResumedBy = by
		notes = append(notes, mistakes.Put(m.Session.Hex(), m))
	}
	if err := d.post(ctx, notes...); err != nil || len(notes) == 0 {
		return nil, err
	}
	d.o.Log.Warn().Str("by", by).Str("cluster", string(cluster)).Msg("crash detection is resumed")
	return settled, d.o.Replica.CatchUp(ctx, d.o.Store)
}
