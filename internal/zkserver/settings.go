package zkserver

import (
	"crypto/tls"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/sasl"
	"github.com/hquorum/hquorum/shim/znode"
)

// Settings is the part of Config that other programs may set. The public Config has the same fields, so that
// it converts to this type.
type Settings struct {
	ID                                                 string
	Log                                                zerolog.Logger
	TickTime, MinSessionTimeout, MaxSessionTimeout     time.Duration
	MaxClientCnxns, MaxCnxns, MaxHandshakes, MaxBuffer int
	EnforceQuota                                       bool
	Whitelist                                          []string
	TLS                                                *tls.Config
	SASL                                               func() sasl.Exchange
	RequireAuth, SASLSupers                            []string
	X509Super, SuperDigest                             string
	Guard                                              func(guarded) error
	Noted                                              func(znode.Path) bool
	KeepDepartures                                     time.Duration
	NoCrashDetection                                   bool
}

// guarded is identical to the public Guarded.
type guarded = struct {
	Op        string
	Path      znode.Path
	Data      []byte
	Ephemeral bool
	Session   znode.SessionID
	Address   string
	Look      func(znode.Path) *znode.Node
}

// Config returns the Config that has only these settings.
func (s Settings) Config() Config {
	c := Config{
		ID: s.ID, Log: s.Log, TickTime: s.TickTime,
		MinSessionTimeout: s.MinSessionTimeout, MaxSessionTimeout: s.MaxSessionTimeout,
		MaxClientCnxns: s.MaxClientCnxns, MaxCnxns: s.MaxCnxns, MaxHandshakes: s.MaxHandshakes, MaxBuffer: s.MaxBuffer,
		EnforceQuota: s.EnforceQuota, Whitelist: s.Whitelist, TLS: s.TLS, SASL: s.SASL, RequireAuth: s.RequireAuth,
		SASLSupers: s.SASLSupers, X509Super: s.X509Super, SuperDigest: s.SuperDigest,
		Noted: s.Noted, KeepDepartures: s.KeepDepartures, NoCrashDetection: s.NoCrashDetection,
	}
	if s.Guard != nil {
		c.Guard = func(g conn.Guarded) error {
			look := func(p znode.Path) *znode.Node {
				if n := g.Look(p); n != nil {
					return &n.Node
				}
				return nil
			}
			return s.Guard(guarded{string(g.Op), g.Path, g.Data, g.Ephemeral, g.Session, g.Address, look})
		}
	}
	return c
}
