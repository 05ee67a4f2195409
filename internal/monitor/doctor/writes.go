package doctor

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

// maxWriteStall is how long writes may hang before that is critical.
const maxWriteStall = 20 * time.Second

const checkHDFS = "Check HDFS first, because all servers write their WALs there. `hdfs dfsadmin -report` shows when " +
	"each DataNode last reported. Do not restart region servers while HDFS hangs: their recovery needs it, too."

func hungWrites(x *examination) {
	x.skip("", x.probes.HungUnknown)
	f := finding{subject: "writes", merged: true, severity: Warning, since: x.Now}
	var servers []string
	for _, h := range x.probes.Hung {
		if x.servers[h.Server] == nil || !x.wants(h.Server.String()) {
			continue
		}
		if servers = append(servers, h.Server.Address()); h.Since.Before(f.since) {
			f.since = h.Since
		}
		if h.Seen.Sub(h.Since) >= maxWriteStall {
			f.severity = Critical
		}
	}
	switch f.extent = len(servers); len(servers) {
	case 0:
		x.without(writeProgress, x.probes.HungUnknown != "" && len(x.servers) > 0)
		return
	case 1:
		f.summary, f.advice = "Writes hang on "+servers[0], x.adviceIfSeveralHang()
	default:
		f.summary = fmt.Sprintf("Writes hang on %d region servers at once, which points to HDFS", len(servers))
		f.detail = " They are " + some(servers) + "."
		f.advice = checkHDFS
	}
	x.add(f)
}

// adviceIfSeveralHang returns "" unless more than one server may hang. When HDFS hangs, one server may have run out of
// handlers, while another one still answers reads, and a third has given up on its WAL and gets no new writes.
func (x *examination) adviceIfSeveralHang() string {
	hanging := map[string]bool{}
	for _, f := range x.failures(hbasemodel.FailureSilent) {
		hanging[f.Server.String()] = true
	}
	for _, h := range x.probes.Hung {
		if x.servers[h.Server] != nil {
			hanging[h.Server.String()] = true
		}
	}
	othersUnknown := len(x.probes.Hung) > 0 && x.probes.HungUnknown != ""
	if len(hanging) < 2 && !othersUnknown {
		return ""
	}
	return "Several servers seem to hang at once. " + checkHDFS + " If HDFS is well, take thread dumps."
}
