package etcd_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

func TestEtcdFillsUp(t *testing.T) {
	suite.In(t, suite.Compat)
	onBothVersions(t, func(s *site) {
		ctx := s.Context()
		s.startSmallEtcd()
		endpoint := s.etcd.Endpoint()
		s.serve(endpoint)
		s.awaitFindings("", "")
		s.wantOutput("history +never compacted.* ok", "check-backend", "--etcd-endpoints", endpoint)
		s.wantMetric(fmt.Sprintf("hquorum_database_quota_bytes{endpoint=%q} %g", endpoint, float64(smallQuota)))
		s.fill(81, s.writeNeighbourData)
		s.awaitFindings("Q17 Q18", "of its quota of 32 MiB")
		s.wantOutput("database .* of 32 MiB +risky", "check-backend", "--etcd-endpoints", endpoint)
		poll.Until(s, waitLimit, "a full database", func() bool {
			_, full := s.admin.Put(ctx, fmt.Sprint("/neighbour/", time.Now()), strings.Repeat("x", 200<<10))
			return full != nil
		})
		s.awaitFindings("Q15 Q17 Q18", "alarm disarm")
		s.wantOutput("NOSPACE", "health")
		s.wantOutput("NOSPACE", "doctor")

		deleted, err := s.admin.Delete(ctx, "/neighbour", clientv3.WithPrefix())
		peer.Need(s, err)
		s.must(s.admin.Compact(ctx, deleted.Header.Revision, clientv3.WithCompactPhysical()))
		s.must(s.admin.Defragment(ctx, endpoint))
		s.must(s.admin.AlarmDisarm(ctx, &clientv3.AlarmMember{}))
		s.awaitFindings("", "")
		s.wantOutput("history +compacted at least once +ok", "check-backend", "--etcd-endpoints", endpoint)
		s.create("/after", 0)
	})
}

func TestExpiringEtcdCertificatesAreReported(t *testing.T) {
	suite.In(t, suite.Compat)
	onBothVersions(t, func(s *site) {
		dir, authority := s.TempDir(), certstest.NewAuthority(s, "ca")
		issue := func(name string, days int) string {
			spec := certstest.Spec{Name: name, NotAfter: time.Now().AddDate(0, 0, days)}
			return authority.Issue(s, spec).Write(s, dir, name)
		}
		ca, theirs, ours := authority.Write(s, dir, "ca"), issue("etcd", 2), issue("hquorum", 99)
		plain, secure := peer.FreeAddress(s), "https://"+peer.FreeAddress(s)
		s.startEtcd(peer.EtcdOptions{Addr: plain, Args: []string{
			"--listen-client-urls", "http://" + plain + "," + secure,
			"--client-cert-auth", "--trusted-ca-file", ca, "--cert-file", theirs, "--key-file", theirs,
		}})
		s.serve(secure, "--etcd-cacert", ca, "--etcd-cert", ours, "--etcd-key", ours)
		s.awaitFindings("Q6", "file of that etcd member")
		issue("etcd", 99)
		issue("hquorum", 2)
		s.awaitFindings("Q6", "--etcd-cert")
		issue("hquorum", -1)
		peer.Need(s, s.etcd.Restart())
		s.awaitFindings("Q15 Q6", "but etcd refuses hquorum")
		s.wantOutput("tls: .*certificate", "health")
		issue("hquorum", 99)
		s.awaitFindings("", "")
		s.create("/after", 0)
	})
}

// addUser adds a user of etcd, whose password and role have its name.
func (s *site) addUser(name string) {
	s.Helper()
	s.must(s.admin.UserAdd(s.Context(), name, name))
	s.must(s.admin.UserGrantRole(s.Context(), name, name))
}

// requireLogins turns on etcd's authentication. The user hq may use hquorum's prefix, and the administrator is root.
func (s *site) requireLogins() {
	s.Helper()
	ctx := s.Context()
	s.must(s.admin.RoleAdd(ctx, "hq"))
	s.must(s.admin.RoleGrantPermission(ctx, "hq", "/hquorum/", "/hquorum0",
		clientv3.PermissionType(clientv3.PermReadWrite)))
	s.addUser("root")
	s.addUser("hq")
	s.must(s.admin.AuthEnable(ctx))
	s.login("root")
}

func TestLoginIsRefused(t *testing.T) {
	suite.In(t, suite.Compat)
	onBothVersions(t, func(s *site) {
		ctx := s.Context()
		s.startEtcd(peer.EtcdOptions{Args: []string{"--bcrypt-cost=4"}})
		s.requireLogins()
		s.serve(s.etcd.Endpoint(), "--etcd-user", "hq", "--etcd-password", "hq")
		s.awaitFindings("", "")
		s.must(s.admin.UserRevokeRole(ctx, "hq", "hq"))
		s.awaitFindings("Q15", "permission denied")
		s.must(s.admin.UserDelete(ctx, "hq"))
		s.awaitFindings("Q15", "authentication failed")
		s.addUser("hq")
		s.awaitFindings("", "")
		s.create("/after", 0)
	})
}

// addEtcdMember adds a member to etcd. cluster lists the present ones, and the result includes the new one.
func (s *site) addEtcdMember(name, cluster string) string {
	url := "http://" + peer.FreeAddress(s)
	poll.UntilNil(s, waitLimit, "etcd to accept a member", func() error {
		_, err := s.admin.MemberAdd(s.Context(), []string{url})
		return err
	})
	cluster += "," + name + "=" + url
	s.startEtcd(peer.EtcdOptions{Args: []string{
		"--name", name, "--listen-peer-urls", url, "--initial-advertise-peer-urls", url,
		"--initial-cluster", cluster, "--initial-cluster-state=existing",
	}})
	return cluster
}

func TestEtcdMembersChange(t *testing.T) {
	suite.In(t, suite.Compat)
	onBothVersions(t, func(s *site) {
		use := func(endpoints ...string) {
			for _, h := range s.servers {
				setEndpoints(h, endpoints...)
			}
			s.restartServers()
		}
		s.startEtcd(peer.EtcdOptions{})
		removed, a := s.etcd, s.etcd.Endpoint()
		s.serve(a)
		cluster := s.addEtcdMember("b", "test="+s.etcd.PeerURL())
		b := s.etcd.Endpoint()
		s.addEtcdMember("c", cluster)
		c := s.etcd.Endpoint()
		s.awaitFindings("Q19", c+" is not listed")

		balancer, err := link.New(b, link.Options{})
		peer.Need(s, err)
		peer.EndWith(s, balancer.Close)
		use(balancer.Addr())
		s.awaitFindings("", "survives 1 failure")
		use(a, b, c)
		s.awaitFindings("", "survives 1 failure")

		first, err := s.admin.Status(s.Context(), a)
		peer.Need(s, err)
		poll.UntilNil(s, waitLimit, "etcd to remove a member", func() error {
			_, err := s.admin.MemberRemove(s.Context(), first.Header.MemberId)
			return err
		})
		s.awaitFindings("Q19", a+" is not a member")

		peer.Need(s, removed.Kill())
		s.startEtcd(peer.EtcdOptions{Addr: a})
		for range 4 { // each start is an election, so the stranger leads in a later term
			peer.Need(s, s.etcd.Restart())
		}
		s.awaitFindings("Q19", a+" belongs to another etcd")
		for range 10 {
			s.create("/beside-a-stranger", zk.FlagSequence)
		}
		s.wantRefusal(s.servers[1], "different clusters ("+a+" to ")
		use(b, c)
		s.awaitFindings("", "survives no failure")
	})
}

// Behind grpc-proxy, the recommended --jute-maxbuffer works, a sync returns after another program's write, and the
// history is recorded.
func TestServersWorkBehindGRPCProxy(t *testing.T) {
	suite.In(t, suite.Compat)
	onBothVersions(t, func(s *site) {
		s.startEtcd(peer.EtcdOptions{})
		proxy, address, err := s.etcd.StartProxy(s.Context())
		peer.Need(s, err)
		peer.EndWith(s, proxy.Kill)
		const advised = 778240
		s.serve(address, "--jute-maxbuffer", fmt.Sprint(advised))
		s.wantOutput(fmt.Sprint("this with --jute-maxbuffer ", advised), "check-backend", "--etcd-endpoints", address)
		c := s.create("/large", 0)
		s.must(c.Set("/large", make([]byte, advised-100), -1))
		s.must(s.admin.Put(s.Context(), "/neighbour", ""))
		s.must(c.Sync("/"))
		s.awaitFindings("", "survives 1 failure")
		poll.UntilNil(s, waitLimit, "the history", func() error {
			_, err := s.run("znode", "/large", "--at", time.Now().Add(-time.Second).Format(time.RFC3339))
			return err
		})
	})
}
