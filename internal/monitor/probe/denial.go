package probe

import (
	"maps"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
)

const (
	throttled    hbaserpc.Class = "org.apache.hadoop.hbase.quotas.RpcThrottlingException"
	corruptFile  hbaserpc.Class = "org.apache.hadoop.hbase.io.hfile.CorruptHFileException"
	scannerReset hbaserpc.Class = "org.apache.hadoop.hbase.exceptions.ScannerResetException"
	// coprocessorHost is in the stack trace of whatever a coprocessor's hook throws.
	coprocessorHost = "org.apache.hadoop.hbase.coprocessor.CoprocessorHost"

	// A table is spared for a minute for each table that is spared, within these bounds. So even thousands of tables
	// cost about one denial a minute.
	minSpareTime, maxSpareTime = time.Hour, 24 * time.Hour
)

// denies reports whether an exception turns down hquorum's read, and so says nothing about the region's health. Access
// control, quotas and coprocessors do that by telling the client not to try again. HBase says the same of damaged
// files, but then names the damage, or gives it as the cause.
func denies(e *hbaserpc.RemoteError) bool {
	switch {
	case hbaserpc.HasClass(e, hbaserpc.AccessDenied, throttled):
		return true
	case hbaserpc.Passing(e), hbaserpc.HasClass(e, corruptFile, scannerReset, hbaserpc.UnknownScanner):
		return false
	}
	return strings.Contains(e.Trace, coprocessorHost) || !strings.Contains(e.Trace, "\nCaused by: ")
}

// spared has the tables that are not read on any server for a while, by name. It is immutable.
type spared map[string]*refusal

// spare adds tables, each with its reason, to those that are spared, and removes those whose time is over.
func (c *cluster) spare(denials map[string]error) {
	all := spared{}
	maps.Copy(all, c.spared)
	maps.DeleteFunc(all, func(_ string, r *refusal) bool { return !r.holds() })
	for table, why := range denials {
		pause := min(max(time.Duration(len(all))*time.Minute, minSpareTime), maxSpareTime)
		all[table] = &refusal{why, time.Now().Add(pause)}
	}
	c.changed, c.spared = c.changed || !maps.Equal(all, c.spared), all
}
