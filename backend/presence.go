package backend

import (
	"strconv"
	"time"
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
}

// Identity returns the etcd cluster's ID in hexadecimal.
func (b *Backend) Identity() string { return strconv.FormatUint(b.ClusterID, 16) }

// Name returns this member's name in an embedded cluster, and otherwise "".
func (b *Backend) Name() string {
	if b.Kind != KindMember {
		return ""
	}
	return b.local.Etcd.Name()
}

// CertificateEnds returns when the certificate in Member.TLS or ExternalConfig.TLS expires, or the zero time if there
// is none.
func (b *Backend) CertificateEnds() time.Time {
	if b.local == nil {
		return b.remote.CertificateEnds()
	}
	if cert := b.local.Certificate(); cert != nil {
		return cert.NotAfter
	}
	return time.Time{}
}

// LastFailover returns how long this member was without a leader after the last leader crashed. It returns 0 unless
// the member noticed such a crash within the last few seconds.
func (b *Backend) LastFailover() time.Duration {
	if b.local == nil {
		return 0
	}
	return b.local.LastFailover()
}

// Presence returns the members of an embedded cluster, including this one. It returns nil for other kinds of backend.
// It does not wait for other members.
func (b *Backend) Presence() (all []Presence) {
	if b.Kind != KindMember {
		return nil
	}
	for _, m := range b.local.Members() {
		all = append(all, Presence{
			Name: m.Label(), Leader: m.Leader, Learner: m.Learner, Problem: m.Problem, Since: m.Since, Old: m.Old(),
		})
	}
	return all
}
