package election

import (
	"context"
	"errors"
	"os"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store/etcd"
	"github.com/hquorum/hquorum/test/faults/election/contest"
	"github.com/hquorum/hquorum/test/faults/election/judge"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// stage is a quorum with real masters and Go candidates, and what the judge has to
// know.
type stage struct {
	t       *testing.T
	ctx     context.Context
	quorum  *peer.Hquorum
	etcd    *peer.Etcd
	client  *clientv3.Client
	zk      *zk.Conn
	cluster *peer.HBase
	begun   time.Time
	follow  sync.WaitGroup
	writing sync.WaitGroup
	stop    context.CancelFunc

	mu sync.Mutex
	h  judge.History
}

func newStage(t *testing.T) *stage {
	s := &stage{t: t, ctx: t.Context(), begun: time.Now()}
	s.h = judge.History{Prefix: "/hquorum/", Parent: "/hbase", Timeout: interopTimeout, TTL: 3 * time.Second, Slack: time.Second}
	progress := func(line string) { t.Log(line) }
	var err error
	s.etcd, err = peer.StartEtcd(s.ctx, peer.EtcdOptions{Args: []string{"--log-level", "error"}, Progress: progress})
	s.must(err)
	peer.Own(t, s.etcd)
	s.client, err = clientv3.New(clientv3.Config{Endpoints: []string{s.etcd.Endpoint()}, Logger: zap.NewNop()})
	s.must(err)
	peer.EndWith(t, s.client.Close)

	ctx, stop := context.WithCancel(context.Background())
	s.stop = stop
	t.Cleanup(func() {
		stop()
		s.writing.Wait()
		s.follow.Wait()
	})
	ready := make(chan struct{})
	s.follow.Go(func() {
		_ = contest.Follow(ctx, s.client, "/", ready, func(r judge.Revision) {
			s.note(func(h *judge.History, at time.Duration) {
				var err error
				if r.Txns, err = contest.Transactions(h.Prefix, r); err != nil {
					s.t.Error(err)
				}
				r.At = at
				h.Revisions = append(h.Revisions, r)
			})
		})
	})
	<-ready
	s.observe(ctx)

	s.quorum, err = peer.StartHquorum(s.ctx, peer.HquorumOptions{EtcdEndpoints: []string{s.etcd.Endpoint()}, ZooCfg: "tickTime=1000\n", Progress: progress})
	s.must(err)
	peer.Own(t, s.quorum)
	s.zk = peer.Client(t, s.quorum.Addr(), 30*time.Second)
	return s
}

// observe follows the quorum by a shim of its own.
func (s *stage) observe(ctx context.Context) {
	b, err := backend.External(s.ctx, backend.ExternalConfig{Endpoints: []string{s.etcd.Endpoint()}, Log: zerolog.Nop()})
	s.must(err)
	st, err := etcd.New(b.Conn, etcd.Options{Prefix: s.h.Prefix, ID: "observer"})
	s.must(err)
	server, err := zkserver.New(s.ctx, zkserver.Config{ID: "observer", Log: zerolog.Nop()}, st)
	s.must(err)
	s.follow.Go(func() {
		_ = contest.Observe(ctx, server, s.h.Parent, func(epoch int64) {
			s.note(func(h *judge.History, at time.Duration) {
				h.Elected = append(h.Elected, judge.Elected{Epoch: epoch, At: at})
			})
		})
		if err := errors.Join(server.Close(), st.Close(), b.Close()); err != nil {
			s.t.Error(err)
		}
	})
}

func (s *stage) must(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

func (s *stage) note(f func(h *judge.History, at time.Duration)) {
	s.mu.Lock()
	defer s.mu.Unlock()
	f(&s.h, time.Since(s.begun))
}

func (s *stage) step(what string) {
	s.t.Helper()
	s.t.Logf("%5.1f s  %s", time.Since(s.begun).Seconds(), what)
}

func (s *stage) exists(name string) bool {
	there, _, err := s.zk.Exists("/hbase/" + name)
	s.must(err)
	return there
}

func (s *stage) children(name, prefix string) (out []string) {
	names, _, err := s.zk.Children("/hbase/" + name)
	s.must(err)
	for _, n := range names {
		if strings.HasPrefix(n, prefix) {
			out = append(out, n)
		}
	}
	return out
}

// queued is how many wait in the queue.
func (s *stage) queued() int64 {
	resp, err := s.client.Get(s.ctx, s.h.Prefix+"e/hbase/master/", clientv3.WithPrefix(), clientv3.WithCountOnly())
	s.must(err)
	return resp.Count
}

// startHBase starts a master and a region server.
func (s *stage) startHBase() *peer.HBaseServer {
	var err error
	s.cluster, err = peer.StartHBase(s.ctx, peer.HBaseOptions{
		Version: peer.HBase26, Quorum: s.quorum.Addr(), SessionTimeout: interopTimeout, Dir: peer.Folder(s.t), Progress: func(line string) { s.t.Log(line) },
	})
	s.must(err)
	peer.EndWith(s.t, s.cluster.KillAll)
	return s.cluster.Servers[0]
}

func (s *stage) start() *peer.HBaseServer {
	j, err := s.cluster.Start(peer.Master)
	s.must(err)
	return j
}

func (s *stage) awaitStatus(what string, reached func(peer.Status) bool) {
	s.t.Helper()
	driver, err := s.cluster.Driver(s.ctx)
	s.must(err)
	var last peer.Status
	poll.Until(s.t, time.Minute, what, func() bool {
		ctx, cancel := context.WithTimeout(s.ctx, 5*time.Second)
		defer cancel()
		last, err = driver.Status(ctx)
		return err == nil && reached(last)
	})
	s.t.Logf("active %s, backups %s", last.Active, last.Backups)
}

// logs waits for a line in a master's log.
func (s *stage) logs(j *peer.HBaseServer, line string) {
	s.t.Helper()
	poll.Until(s.t, time.Minute, line, func() bool {
		if !j.Alive() {
			s.t.Fatalf("%s %s", j.Name, j.Death())
		}
		text, err := os.ReadFile(j.LogFile)
		s.must(err)
		return strings.Contains(string(text), line)
	})
}

// awaitJava waits for a Java master in office.
func (s *stage) awaitJava(limit time.Duration) (j *peer.HBaseServer) {
	s.t.Helper()
	poll.Until(s.t, limit, "a Java master in office", func() bool {
		data, _, err := s.zk.Get("/hbase/master")
		if err != nil && !isNode(err) {
			s.t.Fatal(err)
		}
		if frame, openErr := payload.Open(data); err == nil && openErr == nil {
			if m, _, err := payload.DecodeMaster(frame.Body); err == nil && m.Server.Host == "localhost" {
				j, err = s.cluster.ByName(m.Server.String())
				return err == nil
			}
		}
		return false
	})
	return j
}

// deed writes down that the stage itself may end a term.
func (s *stage) deed(kind judge.ActKind) (over func()) {
	i := 0
	s.note(func(h *judge.History, at time.Duration) {
		i = len(h.Acts)
		h.Acts = append(h.Acts, judge.Act{Kind: kind, From: at, To: judge.Never})
	})
	return func() { s.note(func(h *judge.History, at time.Duration) { h.Acts[i].To = at }) }
}

// judge judges all that has happened.
func (s *stage) judge() {
	s.note(func(h *judge.History, at time.Duration) { h.Healed, h.End = at, at })
	waiting := s.children("backup-masters", "")
	var h judge.History
	poll.Until(s.t, time.Minute, "the judge to see all that was written", func() bool {
		s.note(func(now *judge.History, _ time.Duration) { h = *now })
		return !h.Behind()
	})
	h.Waiting, h.Writes = waiting, slices.Clone(h.Writes) // the candidates keep appending theirs
	for _, r := range h.Revisions {                       // what processes have written
		for _, e := range r.Events {
			rest, _ := strings.CutPrefix(e.Key, "/interop-app/")
			epoch, name, _ := strings.Cut(rest, "/")
			if strings.HasPrefix(name, "holder-") {
				n, err := strconv.ParseInt(epoch, 10, 64)
				s.must(err)
				h.Writes = append(h.Writes, judge.Write{Epoch: n, Key: e.Key, Answer: judge.Unknown})
			}
		}
	}
	violations, f := judge.Check(&h)
	for _, v := range violations {
		s.t.Errorf("%s at %v, revision %d: %s\n%s", v.Property, v.At, v.Rev, v.Text, judge.Story(&h, v.At-time.Second, v.At+time.Second))
	}
	s.t.Logf("the judge saw:\n%s", figures(f))
	for name, least := range map[string]int{"terms": 8, "writes landed": 100, "writes refused": 50, "elections told": 8} {
		if f[name] < least {
			s.t.Errorf("not valid: %d %s", f[name], name)
		}
	}
}
