package browser

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/web/dashboard"
)

// Stage is a dashboard over a quorum that plays HBase's part. Make it with NewStage,
// end it with Close.
type Stage struct {
	Quorum *sourcetest.Quorum
	// Page is the dashboard, Cues what happens in the quorum: POST /NAME.
	Page, Cues http.Handler

	l     *monitor.Monitor
	atlas *regions.Pool
	props props
	ctx   context.Context
	stop  context.CancelFunc
	begun sync.Once
	done  sync.WaitGroup
}

// cues are what may happen on a stage.
var cues = map[string]func(*sourcetest.Quorum){
	"cluster": func(q *sourcetest.Quorum) { q.Cluster(24, 60) },
	"history": history,
	"kill": func(q *sourcetest.Quorum) {
		q.Leave("/hbase/rs/"+sourcetest.Server(7).String(), expired("10.1.0.7:40007"))
	},
	"abort": func(q *sourcetest.Quorum) {
		q.Leave("/hbase/rs/"+sourcetest.Server(10).String(), hbasemodel.Departure{Cause: hbasemodel.CauseWithdrawn})
		q.Leave("/hbase/rs/"+sourcetest.Server(9).String(), hbasemodel.Departure{
			Cause: hbasemodel.CauseWithdrawn, Exit: hbasemodel.ExitAborted,
			AbortReason: "IOE in log roller; <img src=x onerror=alert(1)> could only be written to 0 nodes",
		})
	},
	"kill-master": func(q *sourcetest.Quorum) {
		q.Leave("/hbase/master", expired("10.1.0.1:40001"))
		q.Leave("/hbase/backup-masters/"+sourcetest.Master(2).String(), hbasemodel.Departure{Cause: hbasemodel.CauseWithdrawn})
		q.Write("/hbase/master", payload.Master{Server: sourcetest.Master(2), InfoPort: 16010}, sourcetest.MasterSession+1)
	},
	"disable": func(q *sourcetest.Quorum) {
		q.Write("/hbase/table/table00001", payload.Table{State: payload.TableDisabled}, 0)
	},
	"hostile": func(q *sourcetest.Quorum) {
		q.Write(`/hbase/table/<img src=x onerror=alert(1)>`, payload.Table{}, 0)
		q.Put(`/hbase/"><script>alert(1)<`, []byte(`</pre><script>alert(2)</script>`), 0)
	},
	"second": func(q *sourcetest.Quorum) {
		q.Write("/hbase-two/hbaseid", payload.ClusterID{ID: "two"}, 0)
		q.Write("/hbase-two/running", payload.NewClusterUp(time.Now()), 0)
		q.Put("/hbase-two/rs", []byte{}, 0)
	},
	"racks":    racks,
	"two":      func(q *sourcetest.Quorum) { production(q, 2) },
	"thirty":   func(q *sourcetest.Quorum) { production(q, 30) },
	"hundred":  func(q *sourcetest.Quorum) { production(q, 100) },
	"thousand": func(q *sourcetest.Quorum) { production(q, 1000) },
	"crashes":  crashes,
	"away":     func(q *sourcetest.Quorum) { q.Go(errors.New("dial tcp 127.0.0.1:2181: connect: connection refused")) },
	"back":     (*sourcetest.Quorum).Return,
	"conceal":  func(q *sourcetest.Quorum) { q.Conceal(fmt.Errorf("%w: its sessions", hbasemodel.ErrNotTold)) },
}

// history is what a cluster that has lived for a while has seen.
func history(q *sourcetest.Quorum) {
	now := time.Now()
	for n, cause := range []hbasemodel.Cause{hbasemodel.CauseClosed, hbasemodel.CauseExpired, hbasemodel.CauseDeleted, hbasemodel.CauseShimDied} {
		name := sourcetest.Server(100 + n)
		q.Join("rs", name, hbasemodel.SessionID(0x30000+n))
		d := expired(fmt.Sprintf("10.1.1.%d:40123", n))
		d.Cause, d.Left = cause, now.Add(time.Duration(n-4)*17*time.Minute)
		if cause == hbasemodel.CauseDeleted {
			d.By, d.ByAddress = 0x99, "10.9.9.9:51000"
		}
		q.Leave("/hbase/rs/"+name.String(), d)
	}
	q.Put("/hbase/replication/peers/backup", []byte("zk9.example:2181:/hbase"), 0)
	q.Write("/hbase/replication/peers/backup/peer-state", znodes.ReplicationState{State: payload.PeerEnabled}, 0)
	wal := sourcetest.Server(3)
	q.Write("/hbase/replication/rs/"+wal.String()+"/backup/"+wal.Escaped()+".1795257565597",
		znodes.Position{Position: 1321}, 0)
	q.Write("/hbase/replication/rs/"+wal.String()+"/gone/"+wal.Escaped()+".1795257565598",
		znodes.Position{Position: 0}, 0)
	q.Put("/hbase/draining/"+sourcetest.Server(5).String(), []byte{}, 0)
	q.Meet(hbasemodel.Session{ID: 0x77, Address: "10.3.0.9:53412", Connected: true, TimeoutMs: 40000, Established: now, Heard: now, Expires: now.Add(40 * time.Second), Requests: 7})
}

// racks adds a cluster of 20 racks with 50 region servers each, and lets most of one rack die.
func racks(q *sourcetest.Quorum) {
	const at = "/hbase-racks/"
	path := func(n int) string { return fmt.Sprintf("%srs/hb-r%02d-n%02d.example,16020,1", at, n/50, n%50) }
	q.Write(at+"hbaseid", payload.ClusterID{ID: "racks"}, 0)
	q.Write(at+"running", payload.NewClusterUp(time.Now()), 0)
	q.Write(at+"master", payload.Master{Server: sourcetest.Master(3)}, 0x60000)
	q.Meet(hbasemodel.Session{ID: 0x60000, Connected: true})
	for n := range 1000 {
		q.Write(path(n), payload.RegionServerInfo{}, hbasemodel.SessionID(0x50000+n))
	}
	for n := range 30 {
		d := expired(fmt.Sprintf("10.20.7.%d:40000", n))
		d.Left = time.Now().Add(time.Second) // after all have started, by any clock
		q.Leave(path(350+n), d)
	}
}

func expired(address string) hbasemodel.Departure {
	return hbasemodel.Departure{
		Cause: hbasemodel.CauseExpired, Address: address, TimeoutMs: 10000,
		Heard: time.Now().Add(-12300 * time.Millisecond), SilenceMs: 3400, Shim: "one",
	}
}

// busy is what there was to do: more and more, a stutter, and a time of which nothing is known.
func busy(since time.Time) (all []sourceapi.Load) {
	for at := since; at.Before(time.Now()); at = at.Add(time.Minute) {
		l := sourceapi.Load{At: at, Requests: float64(100 + len(all)%600)}
		if len(all)%500 == 499 {
			l.Slow = 2.5
		}
		if away := time.Since(at); away < 3*time.Hour && away > 2*time.Hour {
			continue
		}
		all = append(all, l)
	}
	return all
}

// down is the time for which busy has nothing.
func down(time.Time) []incident.Absence {
	return []incident.Absence{{From: time.Now().Add(-3 * time.Hour), Until: time.Now().Add(-2 * time.Hour), Down: true}}
}

// NewStage makes a stage without any znode, which nobody looks at before Begin.
func NewStage(log zerolog.Logger) *Stage {
	q := sourcetest.NewQuorum(time.Now)
	l := monitor.New(monitor.Options{Quorum: q, PeerStatus: threeMembers{}, Log: log})
	a := regions.New(regions.Options{
		Model: l.Model(), Away: l.Away, Log: log, RPC: hbaserpc.Options{Dial: dialLoopback},
	})
	l.UseLocators(a)
	page := dashboard.Handler(l, dashboard.Options{Log: log, Remembers: true, Load: busy, Down: down})
	s := &Stage{Quorum: q, Page: page, l: l, atlas: a, props: props{log: log}}
	s.ctx, s.stop = context.WithCancel(context.Background())
	mux := http.NewServeMux()
	mux.HandleFunc("POST /begin", func(http.ResponseWriter, *http.Request) { s.Begin() })
	for name, cue := range cues {
		mux.HandleFunc("POST /"+name, func(http.ResponseWriter, *http.Request) { cue(q) })
	}
	mux.HandleFunc("POST /lookups", func(http.ResponseWriter, *http.Request) { s.lookups() })
	mux.HandleFunc("POST /served", func(http.ResponseWriter, *http.Request) { s.probe(false) })
	mux.HandleFunc("POST /outage", func(http.ResponseWriter, *http.Request) { s.probe(true) })
	s.Cues = mux
	return s
}

// Begin lets the dashboard look.
func (s *Stage) Begin() {
	s.begun.Do(func() {
		s.done.Go(func() { _ = s.l.Run(s.ctx) }) // its error is ctx's
		s.done.Go(s.beat)
	})
}

// beat lets all sessions be heard as HBase's are: each third of their timeout.
func (s *Stage) beat() {
	tick := time.NewTicker(3300 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-tick.C:
			s.Quorum.Hear()
		case <-s.ctx.Done():
			return
		}
	}
}

// lookups adds a cluster whose servers answer look-ups; one of its regions is on a server
// that has expired.
func (s *Stage) lookups() {
	q, h := s.Quorum, fakehbase.Start(&s.props)
	one, gone := sourcetest.Server(201), sourcetest.Server(202)
	h.Stock(one, gone)
	const at = "/hbase-tables/"
	q.Write(at+"hbaseid", payload.ClusterID{ID: "tables"}, 0)
	q.Write(at+"running", payload.NewClusterUp(time.Now()), 0)
	for n, server := range []payload.ServerName{one, gone, h.Meta} {
		q.Write(at+"rs/"+server.String(), payload.RegionServerInfo{}, hbasemodel.SessionID(0x40000+n))
	}
	q.Leave(at+"rs/"+gone.String(), expired("10.1.2.2:40202"))
	q.Write(at+"meta-region-server", payload.MetaRegionServer{Server: h.Meta, State: payload.RegionOpen}, 0)
	q.Write(at+"master", payload.Master{Server: h.Master}, 0x40100)
	q.Write(at+"table/orders", payload.Table{State: payload.TableEnabled}, 0)
}

// props are what a stage has besides a quorum; they end with it.
type props struct {
	log  zerolog.Logger
	ends []func()
}

func (p *props) Helper()           {}
func (p *props) Cleanup(f func())  { p.ends = append(p.ends, f) }
func (p *props) Error(args ...any) { p.log.Error().Msg(fmt.Sprint(args...)) }
func (p *props) Fatal(args ...any) { p.log.Fatal().Msg(fmt.Sprint(args...)) }

// Close ends the stage.
func (s *Stage) Close() {
	s.stop()
	s.done.Wait()
	s.atlas.Close()
	for _, end := range s.props.ends {
		end()
	}
}
