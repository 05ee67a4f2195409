package hbase

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/instance"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestCrashesOfOtherVersionsAreDetected kills a region server and the active master in the other major versions of
// HBase. It checks only their znodes, because HBase 1 has a different client API.
func TestCrashesOfOtherVersionsAreDetected(t *testing.T) {
	suite.In(t, suite.HBase)
	for _, version := range []peer.HBaseVersion{peer.HBase17, peer.HBase30} {
		t.Run(string(version), func(t *testing.T) {
			s := &scenario{t: t, ctx: t.Context(), begun: time.Now()}
			var err error
			if s.quorum, err = peer.StartQuorum(s.ctx, peer.KindCluster, peer.QuorumOptions{}); err != nil {
				t.Fatal(err)
			}
			peer.Own(t, s.quorum)
			s.cluster, err = peer.StartHBase(s.ctx, peer.HBaseOptions{
				Version: version, Quorum: peer.ConnectString(s.quorum), Masters: 2, RegionServers: 2,
				SessionTimeout: usualTimeout, Unawaited: true,
				Dir: peer.Folder(t), Progress: func(line string) { s.log("%s", line) },
			})
			if err != nil {
				t.Fatal(err)
			}
			peer.EndWith(t, s.cluster.KillAll)
			client := peer.Client(t, s.quorum.Addr(), 30*time.Second)
			s.run(step{"start", func(s *scenario) error {
				defer time.Sleep(3 * time.Second) // time for hquorum to probe their ports
				return s.await(2*spare, "four servers", func(context.Context) (bool, error) {
					all, _, err := registered(client)
					return len(all) == 4, err
				})
			}})
			s.run(crashAndAwaitExpiry(client, peer.RegionServer))
			s.run(crashAndAwaitExpiry(client, peer.Master))
		})
	}
}

// crashAndAwaitExpiry kills a region server or the active master. Its session must end soon, and the others must
// survive.
func crashAndAwaitExpiry(client *zk.Conn, role peer.Role) step {
	return step{"crash of a " + string(role), func(s *scenario) error {
		want, active, err := registered(client)
		if err != nil {
			return err
		}
		all := s.live(role)
		addressOf := func(server *peer.HBaseServer) string { return fmt.Sprintf("localhost:%d", server.Port) }
		victim := all[max(0, slices.IndexFunc(all, func(server *peer.HBaseServer) bool { return addressOf(server) == active }))]
		delete(want, addressOf(victim))
		if err := victim.Kill(); err != nil {
			return err
		}
		return s.await(usualTimeout/2, "the end of its session alone", func(context.Context) (bool, error) {
			now, active, err := registered(client)
			return maps.Equal(now, want) && active != addressOf(victim), err
		})
	}}
}

// registered returns the sessions of HBase's servers by their addresses, and the active master's address.
func registered(client *zk.Conn) (sessions map[string]int64, active string, err error) {
	paths := []string{"/hbase/master"}
	for _, parent := range []string{"/hbase/backup-masters", "/hbase/rs"} {
		names, _, err := client.Children(parent)
		if err != nil {
			return nil, "", err
		}
		for _, name := range names {
			paths = append(paths, parent+"/"+name)
		}
	}
	sessions = map[string]int64{}
	for _, path := range paths {
		data, stat, err := client.Get(path)
		if err != nil {
			return nil, "", err
		}
		address := instance.ProcessPort(znode.Path(path), data)
		if sessions[address] = stat.EphemeralOwner; path == paths[0] {
			active = address
		}
	}
	return sessions, active, nil
}
