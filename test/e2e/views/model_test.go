package views

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// model is a member's live model of HBase, as its admin port shows it.
type model struct {
	clusters    api.Clusters
	masters     api.Masters
	servers     hbasemodel.View[hbasemodel.RegionServer]
	meta        hbasemodel.View[hbasemodel.MetaLocation]
	tables      hbasemodel.Tables
	replication hbasemodel.Replication
	events      api.Events
}

// awaitModel waits until the member's model passes a check. On ZooKeeper, it does nothing.
func (d *day) awaitModel(what string, check func(*model) error) {
	d.t.Helper()
	if d.member == nil {
		return
	}
	poll.UntilNil(d.t, time.Minute, "the model to show "+what, func() error {
		var m model
		for path, view := range map[string]any{
			"": &m.clusters, "/hbase/master": &m.masters, "/hbase/regionservers": &m.servers, "/hbase/meta": &m.meta,
			"/hbase/tables": &m.tables, "/hbase/replication": &m.replication, "/hbase/events?limit=10000": &m.events,
		} {
			reply, err := http.Get("http://" + d.member.AdminAddr() + "/v1/clusters" + path)
			d.must(err)
			err = errors.Join(json.NewDecoder(reply.Body).Decode(view), reply.Body.Close())
			if err != nil || reply.StatusCode != http.StatusOK {
				return errors.Join(fmt.Errorf("%s: got %s, want 200 and JSON", reply.Request.URL, reply.Status), err)
			}
		}
		return check(&m)
	})
}

// shows checks that the views have the servers that HBase's client reports, and the day's tables and peer.
func (m *model) shows(want peer.Status) error {
	var got peer.Status
	if m.masters.Active != nil {
		got.Active = m.masters.Active.Server.String()
	}
	for _, backup := range m.masters.Backups {
		got.Backups = append(got.Backups, backup.Server.String())
	}
	for _, r := range m.servers.Rows {
		if r.Session == 0 || r.Version == "" {
			return fmt.Errorf("got %+v, want a session and a version", r)
		}
		got.RegionServers = append(got.RegionServers, r.Server.String())
	}
	slices.Sort(want.RegionServers)
	slices.Sort(got.RegionServers)
	states := map[string]string{}
	for _, r := range m.tables.Rows {
		states[r.Name] = r.State.String()
	}
	switch c := m.clusters.Rows[0]; {
	case got.Active != want.Active, !slices.Equal(got.Backups, want.Backups),
		!slices.Equal(got.RegionServers, want.RegionServers):
		return fmt.Errorf("got %+v, want %+v", got, want)
	case states[table] != "ENABLED", states["old"] != "DISABLED":
		return fmt.Errorf("got the tables %v, want %s enabled and old disabled", states, table)
	case len(m.replication.Peers.Rows) != 1:
		return fmt.Errorf("got the peers %+v, want one", m.replication.Peers.Rows)
	case len(m.meta.Rows) != 1 || !m.meta.Rows[0].ServerLives:
		return fmt.Errorf("got hbase:meta at %+v, want one live server", m.meta.Rows)
	case c.ID == "", !c.Up, c.Flavour != "2.x", c.Access != "open", len(c.Versions) != 1:
		return fmt.Errorf("got %+v, want an open, running 2.x with an ID and one version", c)
	}
	return nil
}

// showsTakeover checks that backup has succeeded master, whose session expired.
func (m *model) showsTakeover(master, backup string) error {
	active, terms := m.masters.Active, m.masters.Terms.Rows
	if active == nil || active.Server.String() != backup || len(terms) < 2 {
		return fmt.Errorf("got the master %+v and %d terms, want %s and two terms", active, len(terms), backup)
	}
	if terms[0].TakeoverMs == 0 || terms[1].Server.String() != master || terms[1].Cause != hbasemodel.CauseExpired {
		return fmt.Errorf("got %+v after %+v, want a timed takeover after %s expired", terms[0], terms[1], master)
	}
	return nil
}

// expectDeparture fails unless an event reports that a server left, with one of the causes.
func (d *day) expectDeparture(kind hbasemodel.EventKind, name string, causes ...hbasemodel.Cause) {
	d.t.Helper()
	d.awaitModel("why "+name+" left", func(m *model) error {
		var got []string
		for _, e := range m.events.Rows {
			if e.Server.String() != name || e.Kind != kind && e.Kind != hbasemodel.DepartureExplained {
				continue
			}
			if slices.Contains(causes, e.Cause) && e.Note != "" {
				return nil
			}
			got = append(got, fmt.Sprintf("%s %s %s", e.Kind, e.Cause, e.Note))
		}
		return fmt.Errorf("got %q, want one of %q with a note", got, causes)
	})
}
