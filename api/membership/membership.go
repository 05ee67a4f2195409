package membership

import (
	"fmt"
	"slices"
	"time"
)

// Membership is the state of an hquorum's own servers.
type Membership struct {
	// Quorum is an identifier that distinguishes this quorum from others.
	Quorum  string   `json:"quorum" doc:"the identity of the quorum"`
	Members []Member `json:"members" doc:"sorted by name"`
	// Etcd are the members of an external etcd, and empty for embedded ones.
	Etcd []EtcdMember `json:"etcd,omitempty" doc:"the members of an external etcd or PD"`
	// EtcdUnlisted are the addresses of the members of an external etcd that no endpoint reaches. It is empty behind
	// a load balancer.
	EtcdUnlisted []string `json:"etcdUnlisted,omitempty" doc:"members of etcd that --etcd-endpoints lacks"`
	// Survives is how many more servers may fail. It is -1 if the majority is lost.
	Survives int `json:"survives" doc:"how many more servers may fail; -1 if the majority is lost"`
	// Losses are the known events of the kind MemberLost.
	Losses []MemberEvent `json:"losses,omitempty" doc:"when the quorum went back in time"`
	// Move is nil unless the quorum is moving from a ZooKeeper, or can go back to one.
	Move *Move `json:"move,omitempty" doc:"the state of the move from ZooKeeper, or of the way back"`
	// Apart groups the servers in a client's connection string by the quorums that they belong to. Only that client can
	// know it.
	Apart [][]string `json:"-"`
}

// Refused reports whether an external etcd runs, but no endpoint is up and at least one refuses access.
func (m *Membership) Refused() bool {
	return slices.ContainsFunc(m.Etcd, func(e EtcdMember) bool { return e.Refuses }) &&
		!slices.ContainsFunc(m.Etcd, func(e EtcdMember) bool { return e.Up })
}

// Present counts the members that are up.
func (m *Membership) Present() (n int) {
	for _, member := range m.Members {
		if member.Up {
			n++
		}
	}
	return n
}

// Leader returns the name of the member that leads, or "".
func (m *Membership) Leader() string {
	for _, member := range m.Members {
		if member.Up && member.Role == MemberLeader {
			return member.Name
		}
	}
	return ""
}

// String returns a summary such as "3 of 3 members, zk2 leads, survives 1 failure".
func (m *Membership) String() string {
	if len(m.Members) == 1 && len(m.Etcd) == 0 && m.Survives == 0 {
		return "a single server, " + m.Members[0].Name
	}
	text := fmt.Sprintf("%d of %d members", m.Present(), len(m.Members))
	if leader := m.Leader(); leader != "" && m.Survives >= 0 {
		text += ", " + leader + " leads"
	}
	if m.Refused() {
		return text + ", but etcd refuses hquorum"
	}
	if m.Survives >= 0 && slices.ContainsFunc(m.Members, func(m Member) bool { return m.Up && m.Full }) {
		return text + ", but etcd is full"
	}
	switch m.Survives {
	case -1:
		if len(m.Etcd) > 0 {
			return text + ", but etcd has no majority"
		}
		return text + ", no majority"
	case 0:
		return text + ", survives no failure"
	case 1:
		return text + ", survives 1 failure"
	}
	return fmt.Sprintf("%s, survives %d failures", text, m.Survives)
}

// Move is the state of the move from ZooKeeper, or of the way back.
type Move struct {
	State  string `json:"state" example:"copying"`
	Serves string `json:"serves" doc:"who serves the clients now"`
	Next   string `json:"next" doc:"what to do next"`
	// Rivals names the former ZooKeepers that run although hquorum is the quorum.
	Rivals []string `json:"rivals,omitempty" doc:"the former ZooKeepers that run although hquorum is the quorum"`
}

// MemberRole is what a member does in its quorum.
type MemberRole string

// The roles of members.
const (
	MemberLeader   MemberRole = "leader"
	MemberFollower MemberRole = "follower"
	MemberLearner  MemberRole = "learner"
)

// Member is one hquorum server. The fields after Problem are zero if the member has not reported them.
type Member struct {
	// Condition is the field that hquorum's own logic uses. The other fields are for people, and for other programs.
	Condition Condition `json:"-"`

	Name string     `json:"name"`
	Role MemberRole `json:"role" enum:"leader,follower,learner"`
	// Up means that the member counts. It must serve, have the quorum's tree, and not have stepped aside.
	// While etcd lets no member serve, it only has to answer.
	Up bool `json:"up"`
	// Since is when the member started or, if it is down, when it was first missed.
	Since   time.Time `json:"since,omitzero" doc:"when it started, or when it was first missed"`
	Problem string    `json:"problem,omitempty" doc:"why it is down, or serves no clients"`

	// ClientAddress is host:port of its client port. It is empty if that is not known.
	ClientAddress string `json:"clientAddress,omitempty" doc:"where clients connect to it"`
	// AdminAddress is host:port of its admin port. It is empty if there is none, or if that is not known.
	AdminAddress string `json:"adminAddress,omitempty" doc:"where its dashboard is"`

	Version string `json:"version,omitempty"`
	// Aside means that the member leaves its clients to faster ones. It serves them again if it is needed.
	Aside bool `json:"aside,omitempty" doc:"it has stepped aside"`
	// Hangs is set if the member answers, but has been waiting for its disk or its database for 10 s.
	Hangs string `json:"hangs,omitempty" enum:"disk,database" doc:"what it has been waiting for, for 10 s or more"`
	// LagMs is how far the member's tree lags behind etcd.
	LagMs   float64 `json:"lagMs"`
	Clients int     `json:"clients"`
	// DiskFree is in bytes, and FlushMs is how long a flush takes. Both are missing with an external etcd.
	DiskFree    int64   `json:"diskFree,omitempty"`
	FlushMs     float64 `json:"flushMs,omitempty"`
	DiskProblem string  `json:"diskProblem,omitempty"`
	// Database describes the member's embedded etcd.
	Database Database `json:"database,omitzero"`
	// Unready is the member's answer to `hquorum health` while that fails.
	Unready string `json:"unready,omitempty" doc:"why /readyz fails"`
	// Standby means that the member is not meant to serve, because a ZooKeeper does.
	Standby bool `json:"standby,omitempty" doc:"a ZooKeeper serves the tree"`
	// StorageProblem says why etcd refuses the member's requests, or how the stored data is damaged.
	StorageProblem string `json:"storageProblem,omitempty" doc:"why etcd refuses requests, or how the data is damaged"`
	// Full means that the StorageProblem is etcd's quota, here or on another member.
	Full bool `json:"full,omitempty" doc:"etcd refuses writes because of its quota"`
	// HistoryProblem says why the member cannot write its history.
	HistoryProblem string `json:"historyProblem,omitempty" doc:"why it cannot write its history"`
	// CutFrom names a member that this one cannot reach, although both are up.
	CutFrom string `json:"cutFrom,omitempty" doc:"a member that is up, and that it cannot reach"`
	// PortProblem says why the member has no client port.
	PortProblem     string    `json:"portProblem,omitempty"`
	CertificateEnds time.Time `json:"certificateEnds,omitzero" doc:"of the certificate that ends first"`
	// AdminProblem says why the member has no admin port.
	AdminProblem string `json:"adminProblem,omitempty" doc:"why its admin port is not open"`
	// RestoredProblem says why the member's option --restored should be removed.
	RestoredProblem string `json:"restoredProblem,omitempty" doc:"why --restored should be removed"`
	// PeerPortOpen means that a switch to the secret has begun, and that the member's peer port needs no TLS yet.
	PeerPortOpen  bool   `json:"peerPortOpen,omitempty" doc:"its switch to the secret is unfinished"`
	SecretProblem string `json:"secretProblem,omitempty" doc:"why strangers might know the members' secret"`
	// CredentialsProblem says what is wrong with the keytab or the certificates with which the member calls HBase.
	CredentialsProblem string `json:"credentialsProblem,omitempty" doc:"why it cannot log in to HBase"`
	// ChecksumProblem is set from the moment at which the member withdraws a wrong checksum until it restarts.
	ChecksumProblem string `json:"checksumProblem,omitempty" doc:"when the member has withdrawn a wrong checksum"`
	// ClockAheadMs is how far the member's clock is at least ahead of the clock of the server that was asked.
	ClockAheadMs int64 `json:"clockAheadMs,omitempty" doc:"of the clock of the server that answers; negative if behind"`
	Unlisted     bool  `json:"unlisted,omitempty" doc:"no other member has it in --members"`
	// Move is "copying" while the member follows a ZooKeeper, and "moving" while hquorum move waits there.
	Move string `json:"move,omitempty" doc:"copying or moving, if the member does that now"`
	// Settings are the options that must be equal on all members.
	Settings map[string]string `json:"settings,omitempty"`
}

// SetCondition sets the condition, and the fields that show it. Up then means that the member answers.
func (m *Member) SetCondition(c Condition) {
	m.Condition, m.Up, m.Hangs = c, c.State != Down, ""
	m.Aside, m.Full, m.Standby = c.Has(Aside), c.Has(Full), c.Has(Standby)
	if c.Has(DatabaseHangs) {
		m.Hangs = "database"
	} else if c.Has(DiskHangs) {
		m.Hangs = "disk"
	}
}

// EtcdMember is an endpoint of an external etcd. Its figures are zero if etcd does not report them.
type EtcdMember struct {
	Endpoint string `json:"endpoint"`
	// Up means that it answers linearizable reads, and is not clearly slower than the others.
	Up      bool   `json:"up"`
	Problem string `json:"problem,omitempty"`
	// Refuses means that the Problem is a refused certificate, login or permission.
	Refuses bool `json:"refuses,omitempty" doc:"a certificate, login or permission is refused"`
	// Removed means that etcd has no member at this endpoint.
	Removed bool `json:"removed,omitempty" doc:"etcd has no member at this endpoint"`

	Role            MemberRole `json:"role,omitempty" enum:"leader,follower,learner"`
	Version         string     `json:"version,omitempty"`
	ReadMs          float64    `json:"readMs,omitempty" doc:"how long the last linearizable read took"`
	FlushMs         float64    `json:"flushMs,omitempty" doc:"the mean of its recent flushes"`
	DiskProblem     string     `json:"diskProblem,omitempty"`
	Database        Database   `json:"database,omitzero"`
	CertificateEnds time.Time  `json:"certificateEnds,omitzero" doc:"of the certificate that it shows"`
}

// Database describes the database of an etcd member. Sizes are in bytes.
type Database struct {
	Size  int64 `json:"size"`
	InUse int64 `json:"inUse"`
	Quota int64 `json:"quota"`
	// QuotaAssumed means that etcd does not report its quota, and that Quota is the default.
	QuotaAssumed bool `json:"quotaAssumed,omitempty" doc:"etcd does not report its quota"`
	// Revisions is how many revisions etcd keeps at least. It has had the oldest of them since KeptSince or earlier.
	// Both are missing with an embedded etcd, which hquorum compacts.
	Revisions      int64     `json:"revisions,omitempty" doc:"how many revisions etcd keeps at least"`
	KeptSince      time.Time `json:"keptSince,omitzero" doc:"nothing that was written since then is compacted"`
	NeverCompacted bool      `json:"neverCompacted,omitempty"`
	// CompactionProblem says why hquorum does not compact an external etcd that is half full.
	CompactionProblem string `json:"compactionProblem,omitempty" doc:"why hquorum does not compact it"`
}

// NearlyFull reports whether the file has reached 80% of the quota.
func (d Database) NearlyFull() bool { return d.Quota > 0 && d.Size >= d.Quota/5*4 }

// MemberEvent is something that happened to the quorum itself.
type MemberEvent struct {
	Time time.Time       `json:"time"`
	Kind MemberEventKind `json:"kind" enum:"down,up,leads,outage,lost,restored"`
	// Member is empty for an outage.
	Member string `json:"member,omitempty"`
	// LastedMs is how long the member was down, or no client could write; 0 if that is not known.
	LastedMs int64 `json:"lastedMs,omitempty"`
	// Command is set if an outage was part of a move. It is "move" for the move from ZooKeeper, "leave" for the way
	// back, and "stay" for a way back that was cancelled. It is "survive" for writes that `member survive` may have
	// lost.
	Command string `json:"command,omitempty"`
	// Stopped means that the member went down in a clean stop. Started is when that process had started.
	Stopped bool      `json:"stopped,omitempty"`
	Started time.Time `json:"started,omitzero"`
	// Replaced means that the member came up with a new ID, and so with a new copy of the data.
	Replaced bool `json:"replaced,omitempty"`
	// Reason says why the member went down or was replaced, if that is known.
	Reason string `json:"reason,omitempty"`
	// From and To enclose the writes that were lost.
	From time.Time `json:"from,omitzero"`
	To   time.Time `json:"to,omitzero"`
}

// MemberEventKind is the kind of a MemberEvent.
type MemberEventKind string

// The kinds of MemberEvent.
const (
	MemberDown   MemberEventKind = "down"
	MemberUp     MemberEventKind = "up"
	MemberLeads  MemberEventKind = "leads"
	MemberOutage MemberEventKind = "outage"
	// MemberLost means that a member has found that the quorum went back in time.
	MemberLost MemberEventKind = "lost"
	// MemberRestored means that a snapshot was restored, which had been made at From.
	MemberRestored MemberEventKind = "restored"
)
