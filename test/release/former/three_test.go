package former_test

import (
	"errors"
	"fmt"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/cachetest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

// TestFormerThree opens the directories of three servers that were killed together.
func TestFormerThree(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	t.Parallel()
	reserveRecordedPorts(t)
	members := serverOptions(t, "--members", former.Members)
	members.Secret = []byte(former.Secret)
	external := serverOptions(t)
	external.EtcdEndpoints = []string{former.Etcd}

	for _, release := range []string{"release-1.7.0", "release-1.8.0"} {
		t.Run(release, func(t *testing.T) {
			if release != "release-1.8.0" {
				suite.In(t, suite.Upgrade)
			}
			t.Run("members", func(t *testing.T) { openThree(t, release+"-members", members) })
			t.Run("etcd", func(t *testing.T) { openThree(t, release+"-etcd", external) })
		})
	}
	t.Run("static as members", func(t *testing.T) { openThree(t, "release-1.7.0-static", members) })
}

// reserveRecordedPorts waits until no other run of the test uses the ports that the recorded data names.
func reserveRecordedPorts(t *testing.T) {
	t.Helper()
	dir, err := cachetest.Dir()
	peer.Need(t, err)
	poll.UntilNil(t, 10*time.Minute, "the recorded ports", func() error {
		release, err := cachetest.TryLock(filepath.Join(dir, "ports", "recorded"))
		if release == nil {
			return errors.Join(err, errors.New("they are not free"))
		}
		t.Cleanup(release)
		return nil
	})
}

func openThree(t *testing.T, format string, options peer.HquorumOptions) {
	want, servers := readExpected(t, format), serveThree(t, format, options)
	for _, s := range servers {
		compare(t, s.Addr(), want)
		checkQuota(t, s.Addr(), want)
		checkHistory(t, s, format)
		resume(t, s.Addr(), want)
		resume(t, s.Addr(), former.Expected{Sessions: want.Late})
	}
	binary, where := servers[0].Binary(), []string{"--data-dir", servers[0].DataDir()}
	if options.EtcdEndpoints != nil {
		where = []string{"--etcd-endpoints", former.Etcd}
	} else {
		checkMembers(t, servers)
	}
	checkIntact(t, binary, where...)
	saved := save(t, binary, where...)
	checkDepartures(t, format, saved)
	checkTables(t, filepath.Join(restore(t, binary, saved), "data"), want)

	t.Run("snapshot", func(t *testing.T) {
		suite.In(t, suite.Upgrade) // CI restores that of the single server
		check(t, serve(t, restore(t, binary, filepath.Join("testdata", format, "quorum.snap"))), format, want)
	})
}

// serveThree starts three servers on recorded data, and their etcd if it is external.
func serveThree(t *testing.T, format string, options peer.HquorumOptions) []*peer.Hquorum {
	t.Helper()
	dir := t.TempDir()
	unpack(t, filepath.Join("testdata", format, "data.tar.gz"), dir)
	if options.EtcdEndpoints != nil {
		etcd, err := peer.StartEtcd(t.Context(), peer.EtcdOptions{Dir: filepath.Join(dir, "etcd"), Addr: former.Etcd})
		peer.Need(t, err)
		peer.EndWith(t, etcd.Kill)
	}
	options.Each = func(i int, own *peer.HquorumOptions) {
		name := fmt.Sprint("n", i)
		own.Dir, own.Args = filepath.Join(dir, name), append(own.Args, "--name", name)
	}
	servers, err := peer.StartHquorums(t.Context(), 3, options)
	peer.Need(t, err)
	for _, s := range servers {
		peer.EndWith(t, s.Kill)
	}
	return servers
}

// checkMembers waits until all three members vote, and until they use TLS.
func checkMembers(t *testing.T, servers []*peer.Hquorum) {
	t.Helper()
	_, _, err := peer.Leader(t.Context(), servers)
	peer.Need(t, err)
	poll.UntilNil(t, time.Minute, "TLS between the members", func() error {
		got, err := servers[0].Members(t.Context())
		if err == nil && strings.Count(fmt.Sprint(got), "https://") != len(servers) {
			err = fmt.Errorf("got %v; want only https", got)
		}
		return err
	})
}
