package incident

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// describeLoad says how busy the quorum was. It returns "" if that is not known.
func (f *Facts) describeLoad() string {
	var mean, slow float64
	minutes := map[int64]float64{} // requests a second, of all members
	for _, member := range slices.Sorted(maps.Keys(f.Loads)) {
		peaks := map[int64]float64{}
		for _, l := range f.Loads[member] {
			minute := l.At.Unix() / 60
			mean, slow = mean+l.Requests/float64(len(f.Loads[member])), slow+l.Slow
			peaks[minute] = max(peaks[minute], l.Requests)
		}
		for minute, peak := range peaks {
			minutes[minute] += peak
		}
	}
	if len(minutes) == 0 {
		return ""
	}
	peak := max(mean, slices.Max(slices.Collect(maps.Values(minutes))))
	text := fmt.Sprintf("The quorum served %s (peak %s)",
		count(int(math.Round(mean)), "request/s", "requests/s"), textfmt.Number(int(math.Round(peak))))
	if slow == 0 {
		text += ", and none was slow"
	}
	return text + "."
}

// troubleRows returns a row for each trouble of a member, however many minutes it lasted.
func (f *Facts) troubleRows() (rows []apitypes.DescribedEvent) {
	for _, member := range slices.Sorted(maps.Keys(f.Loads)) {
		open := -1 // the row of the current trouble
		for _, l := range f.Loads[member] {
			note := troubleOf(f.unexplained(member, l))
			if note != "" && member != "" {
				note = "at " + member + ", " + note
			}
			if open >= 0 && note != rows[open].Note {
				rows[open].Over, open = l.At, -1
			}
			if open < 0 && note != "" {
				open = len(rows)
				trouble := hbasemodel.Event{Kind: hbasemodel.QuorumTrouble, Time: l.At, Note: note}
				rows = append(rows, Describe(trouble))
			}
		}
	}
	return rows
}

// unexplained removes the elections that have rows of their own, and what is normal when a member stops cleanly or
// starts: a new leader, and its own absence.
func (f *Facts) unexplained(member string, l sourceapi.Load) sourceapi.Load {
	for _, e := range f.Members {
		during := within(e.Time, l.At.Add(-slack), l.At.Add(time.Minute+slack))
		own := e.Member == member && (e.Stopped || e.Kind == membership.MemberUp)
		if during && (own || e.Stopped) {
			l.Leaders = 0
		}
		if during && e.Kind == membership.MemberLeads && l.Leaders > 0 {
			l.Leaders--
		}
		if during && own {
			l.Away = 0
		}
	}
	return l
}

// troubleOf describes what disrupted a member during a Load. It returns "" if nothing did.
func troubleOf(l sourceapi.Load) string {
	var parts []string
	if l.Away > 0 {
		parts = append(parts, "no client was served for "+textfmt.Duration(l.Away))
	}
	if l.Leaders > 0 {
		parts = append(parts, "etcd changed its leader "+textfmt.Times(int(l.Leaders)))
	}
	if l.SlowWrites > 0 {
		parts = append(parts, count(int(l.SlowWrites), "write", "writes")+" took etcd half a second or longer")
	}
	if l.Refused > 0 {
		parts = append(parts,
			count(int(l.Refused), "connection was", "connections were")+" refused by a connection limit")
	}
	return strings.Join(parts, "; ")
}
