package etcd_test

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// backUp saves etcd, and returns a function that restores it. flags are for etcdutl, which we have only in the newest
// version. For PD's version, the backup is a copy of the directory.
func (s *site) backUp(flags ...string) (restore func()) {
	backup := filepath.Join(s.TempDir(), "backup")
	if !s.pdVersion {
		peer.Need(s, s.etcd.Snapshot(s.Context(), backup))
		return func() { peer.Need(s, errors.Join(s.etcd.Restore(s.Context(), backup, flags...), s.etcd.Restart())) }
	}
	data := s.etcd.DataDir()
	peer.Need(s, errors.Join(s.etcd.Kill(), os.CopyFS(backup, os.DirFS(data)), s.etcd.Restart()))
	s.awaitFindings("", "")
	return func() {
		peer.Need(s, errors.Join(s.etcd.Kill(), os.RemoveAll(data), os.Rename(backup, data), s.etcd.Restart()))
	}
}

// restoreSnapshot restores the file that `snapshot save` has written.
func (s *site) restoreSnapshot() {
	s.Helper()
	s.stopServers()
	s.must(s.run("snapshot", "restore", "--etcd-endpoints", s.etcd.Endpoint(), "--force", "/hquorum/", "tree.snap"))
}

func TestRestoreEndsSessions(t *testing.T) {
	suite.In(t, suite.Compat)
	for name, c := range map[string]struct {
		running, directory, forgotten bool
		flags                         []string
	}{
		"stopped":                            {directory: true},
		"stopped with new directories":       {directory: true, forgotten: true},
		"stopped with the default directory": {},
		"running with the default directory": {running: true},
		"running": {
			running: true, directory: true, flags: []string{"--bump-revision", "1000000", "--mark-compacted"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			onBothVersions(t, func(s *site) {
				s.startEtcd(peer.EtcdOptions{})
				s.serve(s.etcd.Endpoint())
				if !c.directory {
					s.useDefaultDataDirs()
				}
				old := s.create("/lock", zk.FlagEphemeral)
				session, restore := old.SessionID(), s.backUp(c.flags...)
				lost, err := s.create("/lost", 0).Set("/lost", nil, -1)
				peer.Need(s, err)
				if !c.running {
					s.stopServers()
				}
				restore()
				if c.running {
					s.awaitFindings("Q10 Q15", "start each once with --restored")
					s.wantOutput("503.*went back in time", "health")
				} else if c.forgotten { // no server can detect the restore, so the operator declares it
					s.wipeDataDirs(s.servers...)
					s.servers[0].SetEnv("HQUORUM_RESTORED=true")
				}
				s.restartServers()
				s.servers[0].SetEnv()
				_, lock, err := s.create("/lock", zk.FlagEphemeral).Exists("/lock")
				if err != nil || lock.Czxid <= lost.Mzxid {
					s.Errorf("got the lock %+v, %v; want a zxid above the lost %d", lock, err, lost.Mzxid)
				}
				poll.Until(s, waitLimit, "the old session's end", func() bool { return old.SessionID() != session })
				s.awaitFindings("Q10", "")

				s.restartServers() // the new session has lost nothing
				s.must(s.create("/lost", 0).Set("/lock", nil, -1))
				s.awaitFindings("Q10", "")
			})
		})
	}
}

func TestDeletedKeysAreRescued(t *testing.T) {
	suite.In(t, suite.Compat)
	for prefix, dir := range map[string]string{"": "data", "l/": "data", "m/": "hquorum-data"} {
		t.Run("below "+prefix, func(t *testing.T) {
			onBothVersions(t, func(s *site) {
				s.startEtcd(peer.EtcdOptions{})
				s.serve(s.etcd.Endpoint())
				if dir != "data" {
					s.useDefaultDataDirs()
				}
				s.create("/precious", 0)
				s.must(s.admin.Delete(s.Context(), "/hquorum/"+prefix, clientv3.WithPrefix()))
				s.awaitFindings("Q15", "somebody deleted")
				s.wantOutput("somebody deleted", "health")
				if prefix == "l/" {
					s.create("/later", 0)
				}
				if err := s.servers[1].Restart(); err == nil {
					s.Error("a server has started on the remains; want it to refuse")
				}
				if _, err := s.run("snapshot", "save", "--etcd-endpoints", s.etcd.Endpoint(), "bad.snap"); err == nil {
					s.Error("a backup of the remains has succeeded; want an error")
				}
				s.must(s.run("snapshot", "save", "--data-dir", dir, "tree.snap"))
				s.restoreSnapshot()
				s.restartServers()
				s.create("/precious/child", 0)
				s.awaitFindings("", "")
			})
		})
	}
}
