package serverstate

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// after returns the cluster after a script. Its steps are a minute apart: +a starts a region server on the host a, -a
// stops it, and !a makes it crash. A duration lets that time pass.
func after(script string) (s *hbasemodel.Snapshot, now time.Time) {
	s = &hbasemodel.Snapshot{
		Cluster: &hbasemodel.Cluster{Up: true}, Masters: &hbasemodel.Masters{},
		RegionServers: &hbasemodel.View[hbasemodel.RegionServer]{}, Departures: &hbasemodel.View[hbasemodel.Leaver]{},
	}
	now = time.Unix(1e9, 0)
	for word := range strings.FieldsSeq(script) {
		now = now.Add(time.Minute)
		if pause, err := time.ParseDuration(word); err == nil {
			now = now.Add(pause)
			continue
		}
		host, live := word[1:], s.RegionServers.Rows
		if word[0] == '+' {
			name := payload.ServerName{Host: host, Port: 16020, StartCode: now.UnixMilli()}
			joined := &hbasemodel.RegionServer{Server: name, Since: now}
			s.RegionServers.Rows = append(s.RegionServers.Rows, joined)
			continue
		}
		i := slices.IndexFunc(live, func(r *hbasemodel.RegionServer) bool { return r.Server.Host == host })
		l := &hbasemodel.Leaver{Role: hbasemodel.RoleRegionServer, Server: live[i].Server}
		l.Session, l.Since, l.Left, l.Cause = 1, live[i].Since, now, hbasemodel.CauseClosed
		if word[0] == '!' {
			l.Cause = hbasemodel.CauseExpired
		}
		s.RegionServers.Rows, s.Departures.Rows = slices.Delete(live, i, i+1), slices.Insert(s.Departures.Rows, 0, l)
	}
	return s, now
}

func TestServersAreMissedUntilBackOrReplaced(t *testing.T) {
	for _, c := range []struct{ what, script, want string }{
		{"nobody comes", "+a +b !b", "b"},
		{"it is back", "+a +b !b +b", ""},
		{"a new address", "+a +b !b +c", ""},
		{"a server that came earlier", "+a +b +c !b", "b"},
		{"one for two", "+a +b +c !b !c +d", "b"},
		{"the address of a replaced server", "+a +b -b +c !c +b", ""},
		{"an address that was given up hours ago", "+a +b +c -c 3h !b +c", ""},
		{"the address of a crash days ago", "+a +b +c !c 72h !b +c", ""},
		{"a rolling restart after the crash", "+a +b +c !b -a +a -c +c", "b"},
		{"a crash during a restart", "+a +b +c -c !b +c", "b"},
		{"a crash during a long repair", "+a +b +c -c !b 5h +c", "b"},
		{"a long repair after the crash", "+a +b +c !b -c 5h +c", "b"},
		{"one of two crashed servers is back", "+a +b +c !c 5h !b +c", "b"},
		{"a replacement during a restart", "+a +b +c !b -c +d +c", ""},
		{"the replacement crashes", "+a +b !b +c !c", "c"},
	} {
		var got []string
		for _, l := range Missing(after(c.script)) {
			got = append(got, l.Server.Host)
		}
		if !slices.Equal(got, strings.Fields(c.want)) {
			t.Errorf("%s: after %q, Missing() = %q; want %q", c.what, c.script, got, c.want)
		}
	}
}
