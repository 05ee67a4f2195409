package backend

import (
	"cmp"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/internal/member/founding"
)

// Presence is the state of a member of an embedded cluster, as of this member's last greeting.
type Presence struct {
	Name            string
	Leader, Learner bool
	// Problem says why the member does not count as present. Since is when it was first found missing.
	Problem string
	Since   time.Time
	// Old means that the member runs release 1.0.0 or earlier.
	Old bool
	// Open means that the quorum is switching to Member.List, and still reaches this member without TLS.
	Open bool
}

// Identity returns the etcd cluster's ID in hexadecimal.
func (b *Backend) Identity() string { return strconv.FormatUint(b.ClusterID, 16) }

// Name returns this member's name in an embedded cluster, and otherwise "".
func (b *Backend) Name() string {
	if b.seat == nil {
		return ""
	}
	return b.seat.own.name
}

// CertificateEnds returns when the certificate in Member.TLS expires, or the zero time if there is none.
func (b *Backend) CertificateEnds() time.Time {
	if b.seat == nil {
		return time.Time{}
	}
	cert, _ := b.seat.config.Member.certificate() // a file that cannot be read is reported where it is used
	if cert == nil {
		return time.Time{}
	}
	return cert.NotAfter
}

// LastFailover returns how long this member was without a leader after the last leader crashed. It returns 0 unless
// the member noticed such a crash within the last few seconds.
func (b *Backend) LastFailover() time.Duration {
	if b.watch == nil {
		return 0
	}
	b.watch.mu.Lock()
	defer b.watch.mu.Unlock()
	if time.Since(b.watch.crashed) > callerTimeout {
		return 0
	}
	return max(b.watch.elected.Sub(b.watch.crashed), 0)
}

// Presence returns the members of an embedded cluster, including this one. It returns nil for other kinds of backend.
// It does not wait for other members.
func (b *Backend) Presence() (all []Presence) {
	if b.watch == nil {
		return nil
	}
	w := b.watch
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, m := range w.server.Server.Cluster().Members() {
		address := founding.Address(m.PeerURLs[0])
		p := w.seen[address]
		if m.ID == w.server.Server.MemberID() {
			p = Presence{}
		}
		if p.Problem == "" {
			p.Since = time.Time{}
		}
		p.Name, p.Leader, p.Learner = cmp.Or(m.Name, address), m.ID == w.server.Server.Leader(), m.IsLearner
		p.Open = w.switching.Load() && isPlain(m.PeerURLs)
		all = append(all, p)
	}
	return all
}
