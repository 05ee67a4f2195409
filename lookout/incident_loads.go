package lookout

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/duration"
	"github.com/hquorum/hquorum/internal/base/english"
)

// loads returns how busy each member was during an incident. A server that runs alone has the empty name.
func (l *Lookout) loads(ctx context.Context, i *Incident) (map[string][]hbasemodel.Load, error) {
	teller, tells := l.o.Quorum.(hbasemodel.Loads)
	if !tells {
		return map[string][]hbasemodel.Load{}, nil
	}
	since := i.From.Add(-time.Minute)
	census := l.Latest().o.Census
	if census == nil || len(census.Membership().Members) < 2 {
		own, err := teller.Loads(since)
		return map[string][]hbasemodel.Load{"": own}, err
	}
	all, missing := census.Loads(ctx, since)
	for name, loads := range all {
		all[name] = slices.DeleteFunc(loads, func(l hbasemodel.Load) bool { return !l.At.Before(i.To) })
	}
	if len(missing) > 0 {
		i.Untold = append(i.Untold, "The load of "+list(missing)+", which did not answer.")
	}
	return all, nil
}

// addLoads says how busy the quorum was, and adds rows for its members' troubles.
func (i *Incident) addLoads(byMember map[string][]hbasemodel.Load) {
	var mean, slow float64
	leaders := false
	minutes := map[int64]float64{} // requests a second, of all members
	for _, member := range slices.Sorted(maps.Keys(byMember)) {
		peaks := map[int64]float64{}
		for _, l := range byMember[member] {
			minute := l.At.Unix() / 60
			mean, slow = mean+l.Requests/float64(len(byMember[member])), slow+l.Slow
			peaks[minute], leaders = max(peaks[minute], l.Requests), leaders || l.Leaders >= 0
		}
		for minute, peak := range peaks {
			minutes[minute] += peak
		}
		i.addTroubles(member, byMember[member])
	}
	if len(minutes) == 0 {
		i.Untold = append(i.Untold, "Load, slow disks and leader changes of the quorum: see its own logs.")
		return
	}
	if !leaders {
		i.Untold = append(i.Untold, "Changes of etcd's leader: see the logs of your etcd.")
	}
	peak := max(mean, slices.Max(slices.Collect(maps.Values(minutes))))
	text := fmt.Sprintf("The quorum served %s (peak %s)",
		count(int(math.Round(mean)), "request/s", "requests/s"), english.Number(int(math.Round(peak))))
	if slow == 0 {
		text += ", and none was slow"
	}
	if len(i.times(hbasemodel.QuorumTrouble))+len(i.times(hbasemodel.OutageSeen)) == 0 {
		i.Normal = append(i.Normal, text+".")
	}
}

// addTroubles adds a row for each trouble of one member, however many minutes it lasted.
func (i *Incident) addTroubles(member string, loads []hbasemodel.Load) {
	open := -1 // the row of the current trouble
	for _, l := range loads {
		note := troubleOf(l)
		if note != "" && member != "" {
			note = "at " + member + ", " + note
		}
		if open >= 0 && note != i.Rows[open].Note {
			i.Rows[open].Over, open = l.At, -1
		}
		if open < 0 && note != "" {
			open = len(i.Rows)
			event := hbasemodel.Event{Kind: hbasemodel.QuorumTrouble, Cluster: i.Cluster, Time: l.At, Note: note}
			i.Rows = append(i.Rows, NewHappening(event))
		}
	}
}

// troubleOf describes what disrupted a member during a Load. It returns "" if nothing did.
func troubleOf(l hbasemodel.Load) string {
	var parts []string
	if l.Away > 0 {
		parts = append(parts, "no client was served for "+duration.Text(l.Away))
	}
	if l.Leaders > 0 {
		parts = append(parts, "etcd changed its leader "+english.Times(int(l.Leaders)))
	}
	if l.SlowWrites > 0 {
		parts = append(parts, count(int(l.SlowWrites), "write", "writes")+" took etcd half a second or longer")
	}
	if l.Refused > 0 {
		parts = append(parts, count(int(l.Refused), "connection was", "connections were")+" refused by a connection limit")
	}
	return strings.Join(parts, "; ")
}
