package backend

import (
	"context"

	"github.com/rs/zerolog"

	whole "github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/member/peers"
)

// EmbeddedConfig describes an embedded etcd. Only Dir is required.
type EmbeddedConfig struct {
	// Dir is the data directory, which is created if necessary. etcd's own tools can read its subdirectory etcd.
	Dir string
	// Prefix is the prefix of hquorum's keys, whose checksums are verified. Default: /hquorum/.
	Prefix string
	// MaxBuffer is the server's jute.maxbuffer in bytes. etcd accepts requests of twice that size, or at least 10 MiB.
	MaxBuffer int
	// Quota limits the database file, in bytes. Default: 8 GiB.
	Quota int64
	// Member makes this etcd a member of a quorum.
	Member Member
	// RequireData refuses a directory without data, such as the mount point of a missing volume.
	RequireData bool
	// Journal is the directory of the journal, with which a single server of package hquorum answers writes before
	// etcd has them. It is best on a disk of its own. Default: in Dir. See also NoJournal.
	Journal string
	// UnsafeNoSync is for tests. With it, a crash of the machine can lose acknowledged writes, and damage the data.
	UnsafeNoSync bool
	// Log receives etcd's warnings and errors.
	Log zerolog.Logger
	// Waiting, if set, is told why a member does not serve yet, and what to do, whenever that changes.
	Waiting func(reason string)
}

// NoJournal is the value of EmbeddedConfig.Journal that makes every write wait for etcd.
const NoJournal = whole.NoJournal

// Member makes an embedded etcd a member of a quorum. The zero value leaves it alone, without a port.
type Member struct {
	// List names all members as host, host:port or name=host:port, and is the same on each. The port is 2380 by
	// default. Empty servers found a quorum when all of them have met, join one that exists, and replace a former
	// member at their address. List needs SecretFile or TLS.
	List []string
	// SecretFile has the secret from which the members derive their certificates. `hquorum secret` makes one.
	SecretFile string
	// Name is this member's name in List. Default: that of the entry that names this machine.
	Name string
	// Listen is the URL of the peer port, such as https://10.0.0.1:2380. Default: this member's address in List.
	Listen string
	// TLS has your own certificates for the peer port. A caller must present one that CA has signed.
	TLS TLS
}

// Embedded starts an etcd in this process, and waits until it serves. A member may have to wait for the others. ctx
// bounds only the start, which takes longer after a crash.
func Embedded(ctx context.Context, c EmbeddedConfig) (*Backend, error) {
	m := c.Member
	return wrap(whole.Embedded(ctx, whole.EmbeddedConfig{
		Dir: c.Dir, Prefix: c.Prefix, MaxBuffer: c.MaxBuffer, Quota: c.Quota, RequireData: c.RequireData,
		Journal: c.Journal, UnsafeNoSync: c.UnsafeNoSync, Log: c.Log, Waiting: c.Waiting,
		Member: peers.Options{
			List: m.List, SecretFile: m.SecretFile, Name: m.Name, Listen: m.Listen, TLS: peers.TLS(m.TLS),
		},
	}))
}
