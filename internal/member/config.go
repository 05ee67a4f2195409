package member

import (
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/peers"
)

// Config describes a server with an embedded etcd. backend.EmbeddedConfig describes most of its fields.
type Config struct {
	Dir    datadir.Dir
	Member peers.Options
	// Journal means that the server may use a journal. JournalDir is its place, if that is outside of Dir.
	Journal      bool
	JournalDir   string
	Quota        int64
	MaxBuffer    int
	UnsafeNoSync bool
	Turn         time.Duration // a member's, to defragment; 0 means the default
	Waiting      func(reason string)
	NoMajority   func(reason string)
	Log          zerolog.Logger
}

func (c Config) etcdConfig(cluster *embedded.Cluster, checker *integrityChecker) embedded.Config {
	config := embedded.Config{
		Dir: c.Dir.Etcd(), Quota: c.Quota, MaxBuffer: c.MaxBuffer, UnsafeNoSync: c.UnsafeNoSync, Journal: c.Journal,
		Cluster: cluster, Log: c.Log,
	}
	if checker != nil {
		config.MaySend = checker.MaySend
	}
	return config
}
