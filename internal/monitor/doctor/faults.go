package doctor

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// faults returns the rules for region servers that answer, but fail their clients.
func faults() []Rule {
	needsCounters := " This needs " + textfmt.CountersOption() + "."
	checkFor := func(kinds ...hbasemodel.FaultKind) *check {
		return &check{needs: probes, ifRunning: true, find: func(x *evaluation) { x.reportFaults(kinds) }}
	}
	return []Rule{
		{
			ID: "C6", Name: "reads-fail", Severity: Critical, outage: canCause,
			When: "The test reads that hquorum sends to a few regions at a time have failed on a region for 10 s. " +
				"With " + textfmt.CountersOption() + ", it is a warning if those reads work, but a server's " +
				"counters show broken scans or wrong checksums in three checks.",
			Explanation: "A region is open, but answers reads with an error. HBase does not repair that by itself.",
			Advice: "Search the server's log for the exception. `hdfs fsck` on hbase.rootdir finds lost and corrupt " +
				"blocks.",
			check: checkFor(hbasemodel.ReadsFail, hbasemodel.ScansBreak, hbasemodel.BadFile),
		},
		{
			ID: "C7", Name: "writes-rejected", Severity: Warning, outage: cannotCause,
			When: "A region server rejects writes because of a space quota. With " + textfmt.CountersOption() + ", " +
				"it is also reported if a server's counters show new RegionTooBusyExceptions in three checks.",
			Explanation: "HBase rejects writes to a region whose memstore is full, and to a table that exceeds its " +
				"space quota.",
			Advice: "Search the server's log for \"Over memstore limit\" and \"too many store files\", which name " +
				"the region. Flushes wait for compactions, so check that these are turned on and keep up.",
			check: &check{needs: probes, ifRunning: true, find: rejectedWrites},
		},
		{
			ID: "C8", Name: "scans-wait", Severity: Warning, outage: cannotCause,
			When:        "A server answers other calls, but has no handler for a scan within 10 s." + needsCounters,
			Explanation: "The handlers that the server reserves for scans are all busy. Gets and puts have their own.",
			Advice: "Find the job among the RPC tasks in the server's web UI, and let it run fewer scans at once. " +
				"Or raise hbase.ipc.server.callqueue.scan.ratio.",
			check: checkFor(hbasemodel.ScansWait),
		},
		{
			ID: "C9", Name: "calls-fail", Severity: Info, outage: cannotCause,
			When: "A region server's counters show new exceptions in three checks, and hquorum finds no cause. This " +
				"needs " + textfmt.CountersOption() + ".",
			Explanation: "Usually a client makes a mistake, such as naming a wrong column family. But a coprocessor " +
				"that fails writes, or a lost block in the middle of a file, can look the same from outside.",
			Advice: "Look in your clients' logs. The server logs each failed call if you set " +
				"org.apache.hadoop.hbase.ipc.RpcServer to DEBUG.",
			check: checkFor(hbasemodel.CallsFail),
		},
		{
			ID: "C10", Name: "server-slow", Severity: Warning, outage: canCause,
			When: "A region server or the active master has taken more than 1 s to answer three of hquorum's test " +
				"calls, which ask for no data. Three fast answers in a row reset the count.",
			Explanation: "An empty call takes milliseconds, unless the server pauses or has no free handler. " +
				"Clients probably wait just as long.",
			Advice: "Search the server's log for \"Detected pause\" and \"responseTooSlow\", and check its heap and " +
				"swap. If all servers are slow, check HDFS, and hquorum's own machine and network.",
			check: checkFor(hbasemodel.CallsSlow),
		},
	}
}

func rejectedWrites(x *evaluation) {
	if x.probes.Uncounted {
		x.skip("full memstores", "to find writes that a full memstore rejects, turn on "+textfmt.CountersOption())
	}
	x.reportFaults([]hbasemodel.FaultKind{hbasemodel.TooBusy, hbasemodel.OverQuota})
}

// reportFaults makes one finding for each kind and table.
func (x *evaluation) reportFaults(kinds []hbasemodel.FaultKind) {
	groups, perServer := map[string][]hbasemodel.ServerFault{}, map[payload.ServerName]int{}
	for _, f := range x.probes.Faults {
		perServer[f.Server]++
	}
	for _, f := range x.probes.Faults {
		subject := cmp.Or(f.Table, string(f.Kind))
		explained := f.Kind == hbasemodel.CallsFail && perServer[f.Server] > 1
		if slices.Contains(kinds, f.Kind) && !explained && x.isLive(f.Server) &&
			x.wants(f.Server.String(), subject) {
			groups[subject] = append(groups[subject], f)
		}
	}
	for subject, group := range groups {
		found := describeFaults(group)
		found.subject, found.merged, found.affected = subject, true, len(group)
		x.add(found)
	}
}

// describeFaults returns the finding for faults of one kind and table.
func describeFaults(group []hbasemodel.ServerFault) finding {
	first := slices.MinFunc(group, func(a, b hbasemodel.ServerFault) int { return a.Since.Compare(b.Since) })
	f, where := finding{since: first.Since}, first.Server.Address()
	if len(group) > 1 {
		var servers []string
		for _, fault := range group {
			servers = append(servers, fault.Server.Address())
		}
		where, f.detail = count(len(group), "server", "servers"), " The servers are "+listSome(servers)+"."
	}
	switch first.Kind {
	case hbasemodel.ReadsFail:
		f.summary = "Reads of table " + first.Table + " fail"
		f.detail = fmt.Sprintf(" They get %s on %s.", first.Exception, where) + f.detail
		f.detail += " One such region is " + first.Region + "."
	case hbasemodel.ScansBreak:
		f.summary, f.severity = "Scans keep failing with ScannerResetException on "+where, Warning
	case hbasemodel.BadFile:
		f.summary, f.severity = "Reads keep finding wrong checksums in an HFile on "+where, Warning
		f.advice = "Search the server's log for \"checksum verification failed\", and run `hdfs fsck` on that file."
	case hbasemodel.TooBusy:
		f.summary = "Writes are rejected with RegionTooBusyException on " + where
	case hbasemodel.OverQuota:
		f.summary = "Table " + first.Table + " exceeds its space quota"
		f.detail = " Puts get SpaceLimitingException on " + where + "." + f.detail
		f.advice = "Run `list_quota_snapshots` in the HBase shell. Raise the limit with `set_quota`, or free space."
	case hbasemodel.ScansWait:
		f.summary = "Scans wait for a handler on " + where
	case hbasemodel.CallsSlow:
		f.summary = "Calls keep taking more than a second on " + where
	case hbasemodel.CallsFail:
		f.summary = "Some calls keep failing on " + where
	}
	return f
}
