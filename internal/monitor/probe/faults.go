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
)

// This file turns the results of visits and inspections into faults: ways in which a region server fails its clients
// although it responds.

const (
	// maxFaults bounds how many faults an inspection reports for one server.
	maxFaults = 10
	// trendReadings is how many readings with growth begin a trend, and how many in a row without growth end it. Two
	// would not do, because one burst of errors can show in two readings.
	trendReadings = 3
)

// trend tracks whether a counter of errors keeps growing. Clients pause between their attempts, so it need not grow in
// every reading.
type trend struct {
	hasValue bool
	value    int64
	// rises counts the readings in which the counter has grown, and quietReadings those since the last of them.
	rises, quietReadings int
}

func (t *trend) observe(value int64) {
	t.record(t.hasValue && value > t.value)
	t.hasValue, t.value = true, value
}

// record adds one reading. risen means that the counter has grown.
func (t *trend) record(risen bool) {
	t.quietReadings++
	if risen {
		t.rises, t.quietReadings = t.rises+1, 0
	} else if t.quietReadings >= trendReadings {
		t.rises = 0
	}
}

// trends returns the trends, keyed by the fault that each indicates.
func (i *inspection) trends() map[hbasemodel.FaultKind]*trend {
	return map[hbasemodel.FaultKind]*trend{
		hbasemodel.CallsFail: &i.failed, hbasemodel.TooBusy: &i.tooBusy, hbasemodel.ScansBreak: &i.scansBroken,
		hbasemodel.BadFile: &i.badChecksums,
	}
}

// faults returns what the inspection has found, without Server and Since.
func (i *inspection) faults() (all []hbasemodel.ServerFault) {
	for table, b := range i.broken {
		if b.persistent {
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

// inheritFaults continues with the faults that another member has found on a server. probes may be nil.
func (t *target) inheritFaults(probes *hbasemodel.Probes) {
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

// setFaults replaces one of a server's lists of faults. A fault that was already in the list keeps its Since.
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

// faults returns the faults of all servers, and one line that describes what could not be checked.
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
	if c.regionCheck.tables != nil && !c.regionCheck.scannedMeta && c.coprocessors.foreignOn(metaKey.table) == "" {
		gaps = append(gaps, "failing reads: the coprocessors of hbase:meta are not known yet")
	}
	if len(unchecked) > 0 {
		first := slices.MinFunc(unchecked, func(a, b *target) int { return compareNames(a.name, b.name) })
		gaps = append(gaps, fmt.Sprintf("failing calls on %s: %s",
			andMore(first.name.Address(), len(unchecked)), first.inspection.omitted))
	}
	return all, strings.Join(gaps, "; ")
}

// andMore returns the first of n names, followed by the number of the others.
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
