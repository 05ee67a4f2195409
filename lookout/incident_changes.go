package lookout

import (
	"context"
	"fmt"
	"path"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// maxStrangers bounds the changes by clients other than HBase's servers ("strangers") that an incident lists.
const maxStrangers = 500

// maxChangeInterval is the longest pause between two changes that share a row.
const maxChangeInterval = time.Second

// addChanges sets the author of each row, and adds rows for changes by clients other than HBase's servers.
func (i *Incident) addChanges(ctx context.Context, l *Lookout, historian hbasemodel.Historian, s *hbasemodel.Snapshot) error {
	rows := map[int64][]int{} // by zxid
	for n, h := range i.Rows {
		if h.Zxid != 0 && h.Cause == "" {
			rows[h.Zxid] = append(rows[h.Zxid], n)
		}
	}
	listed := map[int64]bool{}
	for _, h := range i.Rows {
		listed[h.Zxid] = true
	}
	servers := sessionsOf(s)
	var strangers []*Change
	known, err := historian.Changes(ctx, hbasemodel.Changed{Path: i.Cluster, Below: true, Since: i.From}, func(c hbasemodel.Change) {
		if c.Owned != nil {
			servers[c.Session] = true
		}
		stranger := c.Owned == nil && c.Session != 0 && !listed[c.Zxid] && len(strangers) <= maxStrangers
		if rows[c.Zxid] == nil && !stranger {
			return
		}
		change, err := l.change(&c)
		if err != nil { // there is nothing to show
			return
		}
		for _, n := range rows[c.Zxid] {
			i.Rows[n].setAuthor(change)
		}
		if stranger {
			strangers = append(strangers, change)
		}
	})
	if err != nil {
		return err
	}
	if known.After(i.From) && known.After(i.Known) {
		i.Known = known
	}
	i.addStrangers(slices.DeleteFunc(strangers, func(c *Change) bool { return servers[c.Session] }))
	return nil
}

// sessionsOf returns the sessions of all live and departed servers.
func sessionsOf(s *hbasemodel.Snapshot) map[hbasemodel.SessionID]bool {
	all := map[hbasemodel.SessionID]bool{}
	if s.Masters.Active != nil {
		all[s.Masters.Active.Session] = true
	}
	for _, b := range s.Masters.Backups {
		all[b.Session] = true
	}
	for _, r := range s.RegionServers.Rows {
		all[r.Session] = true
	}
	for _, d := range s.Departures.Rows {
		all[d.Session] = true
	}
	return all
}

// addStrangers adds a row for each run of changes of the same kind that one session made in quick succession.
func (i *Incident) addStrangers(changes []*Change) {
	if len(changes) > maxStrangers {
		changes = changes[:maxStrangers]
		i.Untold = append(i.Untold, fmt.Sprintf(
			"More than %d changes by clients other than HBase: `hquorum history %s -R` lists all.",
			maxStrangers, i.Cluster))
	}
	for n := 0; n < len(changes); {
		first := changes[n]
		top, count := first, 0
		for last := first; n < len(changes); n++ {
			c := changes[n]
			if c.Session != first.Session || c.Kind != first.Kind || c.Time.Sub(last.Time) > maxChangeInterval {
				break
			}
			if len(c.Path) < len(top.Path) {
				top = c
			}
			last, count = c, count+1
		}
		h := NewHappening(hbasemodel.Event{
			Kind: hbasemodel.ZnodeChanged, Cluster: i.Cluster, Time: first.Time, Zxid: top.Zxid, Name: top.Path, Note: top.Meaning(), Origin: hbasemodel.Origin{Path: top.Path},
		})
		h.Words, h.By = "Znode "+changeWords[top.Kind], top.By()
		if top.Kind == hbasemodel.ZnodeCreated { // such as the parents, by a server that has not registered yet
			h.Tone = Plain
		}
		if count > 1 {
			h.Change = fmt.Sprintf("and %d more below %s", count-1, path.Dir(top.Path))
		}
		i.Rows = append(i.Rows, h)
	}
}

var changeWords = map[hbasemodel.ChangeKind]string{
	hbasemodel.ZnodeCreated: "created", hbasemodel.ZnodeDeleted: "deleted", hbasemodel.DataSet: "written", hbasemodel.ACLSet: "ACL changed",
}
