package config

import (
	"fmt"
	"strings"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/member/peers"
)

// Backend returns the options for backend.Open.
func (o *Options) Backend(log zerolog.Logger) backend.Options {
	external, member := o.External, o.Member
	external.MaxBuffer, external.Log = o.MaxBuffer, log
	member.Name = o.ownName(peers.ThisMachine())
	return backend.Options{External: external, Embedded: backend.EmbeddedConfig{
		Dir:         o.DataDir,
		Prefix:      external.Prefix,
		Journal:     o.Journal,
		MaxBuffer:   o.MaxBuffer,
		Quota:       o.EtcdQuota,
		RequireData: o.RequireData,
		Replace:     o.Restored,
		Log:         log,
		Member:      member,
	}}
}

// Location describes where the data is stored, for use in messages.
func (o *Options) Location() string {
	if o.Embedded() {
		return o.DataDir
	}
	return fmt.Sprintf("etcd at %s under %s", strings.Join(o.External.Endpoints, ","), o.External.Prefix)
}

// CheckDir returns an error if the data directory belongs to a ZooKeeper. Call it before anything else: that
// ZooKeeper may hold the ports, and an error about them would hide the real mistake.
func (o *Options) CheckDir() error {
	if !o.Embedded() {
		return nil
	}
	return backend.CheckDir(o.DataDir)
}
