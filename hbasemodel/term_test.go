package hbasemodel

import (
	"fmt"
	"testing"
	"time"
)

func TestTermsSayThatTheyAreCut(t *testing.T) {
	for former, want := range map[int]string{99: "", 100: "only the latest 100 masters are listed"} {
		for _, servers := range []int{0, maxDepartures} { // so many later departures push older ones out
			q, _ := small(t, "/hbase", Options{})
			for n := range former {
				at := start.Add(time.Duration(n-former) * time.Minute)
				q.m.Departed(Departure{Path: "/hbase/master", Session: 9, Since: at, Left: at, Cause: CauseClosed})
			}
			for n := range servers {
				q.m.Departed(Departure{Path: fmt.Sprint("/hbase/rs/a,1,", n), Left: start, Cause: CauseClosed})
			}
			terms, err := q.m.Terms("/hbase")
			if err != nil {
				t.Fatal(err)
			}
			if len(terms.Rows) != 100 || terms.Keeping.Reason != want {
				t.Errorf("after %d masters and %d servers: got %d rows and %q, want 100 and %q",
					former, servers, len(terms.Rows), terms.Keeping.Reason, want)
			}
		}
	}
}
