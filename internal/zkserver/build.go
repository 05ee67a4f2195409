package zkserver

import (
	"net/http"
	"time"

	"github.com/hquorum/hquorum/internal/base/debugpages"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/internal/zkserver/commit"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file creates the server's components, and connects them to each other.

// build creates the parts that need a loaded replica, in the order of their dependencies.
func (s *Server) build() {
	outbox := conn.NewOutbox()
	s.committer = s.newCommitter(outbox)
	s.relay = relay.NewServer(relay.Options{Committer: s.committer, Replica: s.replica, Members: s.relayMembers(),
		Log: s.log})
	s.sessions = s.newSessions()
	s.crashes = s.newCrashDetector()
	s.words = s.newWords()
	s.hub = s.newHub(outbox)
	if s.cfg.Relay != nil {
		s.relay.Serve(s.cfg.Relay.Listener)
	}
}

func (s *Server) newCommitter(outbox *conn.Outbox) *commit.Committer {
	c := s.cfg
	o := commit.Options{
		Store:        s.store,
		Replica:      s.replica,
		Log:          s.log,
		Journal:      s.store.Journal(c.Journal),
		Timeout:      s.limits.Request,
		Slack:        s.slack,
		Sizes:        replica.Sizes(c.Pages),
		Floor:        c.ZxidFloor,
		PlainTypes:   c.PlainTypes,
		EnforceQuota: c.EnforceQuota,
		Exceeded:     s.exceeded.note,
		Noted:        c.Noted,
		Observe:      s.onBatch,
		Flush:        outbox.Flush,
		Diverged:     s.onDiverged,
	}
	if c.Relay != nil {
		o.Relay = &relay.Dialer{Secret: s.replica.Secret, Members: s.relayMembers(), Connect: c.Relay.Dial}
		o.Address = c.Relay.Address
		o.ShouldWrite = c.Relay.Leads
	}
	return commit.New(o)
}

func (s *Server) newSessions() *session.Manager {
	return session.New(session.Options{
		Store:        s.store,
		Replica:      s.replica,
		Committer:    s.committer,
		Server:       s.cfg.ID,
		Lease:        s.limits.Lease,
		Min:          s.cfg.MinSessionTimeout,
		Max:          s.cfg.MaxSessionTimeout,
		StoreTimeout: s.limits.Request,
		Log:          s.log,
		Serving:      func() bool { return s.duties().AgesSessions },
		Lagging:      func() bool { return !s.duties().RenewsLease },
		Ended:        func(id znode.SessionID, out *commit.Outcome) { audit.Ended(s.cfg.Audit, id, out) },
	})
}

func (s *Server) newWords() *admin.Words {
	whitelist := s.cfg.Whitelist
	if !s.cfg.NoReadOnly { // clients use isro to find a server that is not read-only
		whitelist = append(whitelist[:len(whitelist):len(whitelist)], "isro")
	}
	words := admin.NewWords(adminSource{s}, whitelist)
	if len(s.cfg.RequireAuth) > 0 {
		words.RequireLogin()
	}
	return words
}

func (s *Server) newHub(outbox *conn.Outbox) *conn.Hub {
	c := s.cfg
	return conn.NewHub(conn.Options{
		Store:     s.store,
		Replica:   s.replica,
		Watches:   s.watches,
		Committer: s.committer,
		Sessions:  s.sessions,
		Auth:      s.newAuth(),
		Outbox:    outbox,
		Words:     s.words.Answer,
		Log:       s.log,
		Server:    c.ID,

		SASL:            c.SASL,
		AllowFailedSASL: c.AllowFailedSASL,
		RequireAuth:     c.RequireAuth,
		TLS:             conn.TLS{Config: c.TLS, Handshakes: c.MaxHandshakes, Detect: c.DetectTLS},
		Guard:           c.Guard,
		ReadOnly:        adminSource{s}.ReadOnly,

		MaxFrame:         c.MaxBuffer,
		MaxMulti:         s.maxMulti(),
		MaxPerAddress:    max(c.MaxClientCnxns, 0),
		Max:              c.MaxCnxns,
		Reserve:          s.crashes,
		Throttle:         c.Throttle,
		HandshakeTimeout: handshakeTimeout,
		Limits:           s.limits,
		Confirmed:        &s.confirmed,
		Journaled:        c.Journal != nil,

		Audit:           c.Audit,
		CountsAsMissing: c.CountsAsMissing,
		Departures:      s.answerInquiry,
		Disconnected:    s.crashes.Disconnected,
		Returned:        s.crashes.ResumeFailed,
		Slow:            s.spans.slow(),
	})
}

// maxMulti returns the size of the longest multi, as in About.MaxMulti. It leaves an eighth of the store's limit free,
// because a record can be a little larger than its request.
func (s *Server) maxMulti() int {
	return max(s.cfg.MaxBuffer, min(s.cfg.maxMulti, s.store.Limits().Bytes/8*7))
}

func (s *Server) newAuth() *auth.Registry {
	c := s.cfg
	return auth.NewRegistry(auth.Options{
		SuperDigest: c.SuperDigest,
		NoDigest:    c.NoDigest,
		X509:        c.TLS != nil,
		X509Super:   c.X509Super,
		SASL:        c.SASL != nil,
		SASLSupers:  c.SASLSupers,
	})
}

const handshakeTimeout = 10 * time.Second

// Prometheus's client imports expvar, which puts the command line on the default mux.
var _ = debugpages.Remove(http.DefaultServeMux, "/debug/vars")
