package probe

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

const (
	// maxFaults bounds the faults of one server that the members share.
	maxFaults = 10
	// trendReadings is the number of readings that begin a trend, and that end it. One burst can show in two.
	trendReadings = 3
)

// trend follows a counter of errors. Clients pause between their attempts, so it need not grow in every reading.
type trend struct {
	known bool
	value int64
	// rises counts the readings in which it has grown, and calm those since the last of them.
	rises, calm int
}

func (t *trend) follow(value int64) {
	t.note(t.known && value > t.value)
	t.known, t.value = true, value
}

// note takes in one reading.
func (t *trend) note(risen bool) {
	t.calm++
	if risen {
		t.rises, t.calm = t.rises+1, 0
	} else if t.calm >= trendReadings {
		t.rises = 0
	}
}

// trends returns the counters by the fault that they show.
func (i *inspection) trends() map[hbasemodel.FaultKind]*trend {
	return map[hbasemodel.FaultKind]*trend{
		hbasemodel.CallsFail: &i.failed, hbasemodel.TooBusy: &i.tooBusy, hbasemodel.ScansBreak: &i.scansBroken,
		hbasemodel.BadFile: &i.badChecksums,
	}
}

// faults returns what the inspection has found, without Server and Since.
func (i *inspection) faults() (all []hbasemodel.ServerFault) {
	for table, b := range i.broken {
		if b.lasting {
			all = append(all, hbasemodel.ServerFault{
				Kind: hbasemodel.ReadsFail, Table: table, Region: b.region, Exception: b.exception,
			})
		}
	}
	for _, table := range i.overQuota {
		all = append(all, hbasemodel.ServerFault{Kind: hbasemodel.OverQuota, Table: table})
	}
	for kind, t := range i.trends() {
		if t.rises >= trendReadings {
			all = append(all, hbasemodel.ServerFault{Kind: kind})
		}
	}
	slices.SortFunc(all, compareFaults)
	return all[:min(len(all), maxFaults)]
}

// inherit continues with the faults that another member has found on a server. probes may be nil.
func (t *target) inherit(probes *hbasemodel.Probes) {
	i := &t.inspection
	i.broken, i.sample = map[string]brokenRead{}, newSample()
	for _, f := range cmp.Or(probes, &hbasemodel.Probes{}).Faults {
		switch {
		case f.Server != t.name:
		case f.Kind == hbasemodel.CallsSlow:
			t.delays.rises, t.delayFaults = trendReadings, append(t.delayFaults, f)
		case f.Kind == hbasemodel.ScansWait:
			t.visitFaults = append(t.visitFaults, f)
		default:
			t.inspectionFaults = append(t.inspectionFaults, f)
		}
	}
	for _, f := range t.inspectionFaults {
		if trend := i.trends()[f.Kind]; trend != nil {
			trend.rises = trendReadings
		} else if f.Kind == hbasemodel.ReadsFail {
			i.broken[f.Table] = brokenRead{f.Region, f.Exception, f.Since, true}
		}
	}
}

func compareFaults(a, b hbasemodel.ServerFault) int {
	return cmp.Or(compareNames(a.Server, b.Server), cmp.Compare(a.Table, b.Table), cmp.Compare(a.Kind, b.Kind))
}

// setFaults replaces one of a server's lists of faults. Those that were in it keep their age.
func (c *cluster) setFaults(t *target, list *[]hbasemodel.ServerFault, found []hbasemodel.ServerFault) {
	for n := range found {
		f := &found[n]
		f.Server, f.Since = t.name, time.Now()
		if at, known := slices.BinarySearchFunc(*list, *f, compareFaults); known {
			f.Since = (*list)[at].Since
		}
	}
	c.changed, *list = c.changed || !slices.Equal(*list, found), found
}

// faults returns the faults of all servers, and says in one line where they could not be looked for.
func (c *cluster) faults(leftAlone map[string]string) (all []hbasemodel.ServerFault, omitted string) {
	var unchecked []*target
	for _, t := range c.targets {
		all = append(all, slices.Concat(t.visitFaults, t.inspectionFaults, t.delayFaults)...)
		if t.inspection.omitted != "" {
			unchecked = append(unchecked, t)
		}
	}
	slices.SortFunc(all, compareFaults)
	var gaps []string
	if len(leftAlone) > 0 {
		first := slices.Min(slices.Collect(maps.Keys(leftAlone)))
		gaps = append(gaps, fmt.Sprintf("failing reads of table %s: %s",
			andMore(first, len(leftAlone)), leftAlone[first]))
	}
	if c.census.tables != nil && !c.census.scanned && c.coprocessors.on(metaKey.table) == "" {
		gaps = append(gaps, "failing reads: the coprocessors of hbase:meta are not known yet")
	}
	if len(unchecked) > 0 {
		first := slices.MinFunc(unchecked, func(a, b *target) int { return compareNames(a.name, b.name) })
		gaps = append(gaps, fmt.Sprintf("failing calls on %s: %s",
			andMore(first.name.Address(), len(unchecked)), first.inspection.omitted))
	}
	if !c.mayCount {
		gaps = append(gaps, "rejected writes: "+textfmt.CountersOption()+" is off")
	}
	return all, strings.Join(gaps, "; ")
}

// andMore names the first of n things.
func andMore(first string, n int) string {
	if n == 1 {
		return first
	}
	return fmt.Sprintf("%s and %d more", first, n-1)
}

// thrownClass finds the classes in a stack trace. Hadoop prints a NameNode's as RemoteException(class).
var thrownClass = regexp.MustCompile(
	`(?m)^(?:Caused by: )?(?:[\w.]+RemoteException\()?(?:\w+\.)+([\w$]{0,60}(?:Exception|Error))\b`)

// exceptionName names an exception and its root cause. It leaves out their messages, which can quote rows.
func exceptionName(e *hbaserpc.RemoteError) string {
	classes := thrownClass.FindAllStringSubmatch(string(e.Class)+"\n"+e.Trace, -1)
	if len(classes) == 0 {
		return "an exception"
	}
	thrown, cause := classes[0][1], classes[len(classes)-1][1]
	if cause == thrown {
		return thrown
	}
	return thrown + " from " + cause
}
