package dashboard

import (
	"fmt"
	"regexp"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

var cardTag = regexp.MustCompile(`<section id="([^"]*)"[^>]* data-hash="([^"]*)"`)

// open loads a page, and follows its stream as a browser does.
func (r *rig) open(path, query string) (*reader, func()) {
	var have []renderedCard
	for _, m := range cardTag.FindAllStringSubmatch(r.page("/"+path+"?"+query), -1) {
		have = append(have, renderedCard{ID: m[1], Hash: m[2]})
	}
	return r.listen("/live?page="+path+"&"+query+"&have="+formatHave(have), "")
}

func TestCostlyCardsAreCalledOutdated(t *testing.T) {
	changes := map[string]func(*rig){
		"nothing": func(*rig) {},
		"a crash": func(r *rig) {
			r.q.Leave("/hbase/rs/"+sourcetest.Server(1).String(), hbasemodel.Departure{Cause: hbasemodel.CauseExpired})
		},
		"a disabled table": func(r *rig) {
			r.q.Write("/hbase/table/table00001", payload.Table{State: payload.TableDisabled}, 0)
		},
		"a dropped table": func(r *rig) { r.q.Delete("/hbase/table/table00001") },
		"a minute":        func(r *rig) { r.pass(time.Minute) },
	}
	for _, path := range []string{"table", "incident"} {
		for name, change := range changes {
			staged(t, func(q *sourcetest.Quorum) { q.Cluster(3, 3) }, func(r *rig) {
				r.pass(time.Minute)
				to, stop := r.open(path, "name=table00001")
				defer stop()
				change(r)
				r.pass(time.Second)
				all := to.read(t)
				if got, want := all[len(all)-1].data.Outdated, name != "nothing"; got != want {
					t.Errorf("/%s after %s: outdated = %v; want %v", path, name, got, want)
				}
				for card := range sent(all) {
					if isCostly(card) {
						t.Errorf("/%s after %s: the stream has drawn %s; want no costly card", path, name, card)
					}
				}
			})
		}
	}
}

// Changes that a page does not show must not put off its heartbeat.
func TestHeartbeatHasAFixedDeadline(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(1, 1) }, func(r *rig) {
		to, stop := r.open("replication", "")
		defer stop()
		for n := range 5 {
			r.pass(9 * time.Second)
			r.q.Put(fmt.Sprint("/hbase/splitWAL-", n), nil, 0)
		}
		last := time.Now()
		all := to.read(t)
		for i := len(all) - 1; i >= 0; i-- {
			at := time.UnixMilli(all[i].data.Now)
			if last.Sub(at) > slowInterval+together {
				t.Errorf("the stream was silent for %v; want at most %v", last.Sub(at), slowInterval)
			}
			last = at
		}
	})
}
