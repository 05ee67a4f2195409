package admin

import (
	"fmt"
	"strings"

	"github.com/hquorum/hquorum/internal/zkserver/conn"
)

func (w *Words) cons() string {
	var b strings.Builder
	for _, c := range w.source.Connections() {
		b.WriteString(describe(c, false) + "\n")
	}
	b.WriteString("\n")
	return b.String()
}

// interest is what the server waits for: 1 for requests, 0 for nothing.
func interest(c conn.Info) int {
	if c.Session != 0 {
		return 1
	}
	return 0
}

// lastResponse is when the last reply was sent, in milliseconds, 0 without any.
func lastResponse(c conn.Info) int64 { return max(c.LastResponse.UnixMilli(), 0) }

// describe prints a connection (ServerCnxn.dumpConnectionInfo), its interest in brackets.
func describe(c conn.Info, brief bool) string {
	var b strings.Builder
	fmt.Fprintf(&b, " %s[%d](queued=%d,recved=%d,sent=%d", c.Remote, interest(c), c.Queued, c.Received, c.Sent)
	if !brief && c.Session != 0 {
		fmt.Fprintf(&b, ",sid=0x%x,lop=%s,est=%d,to=%d", int64(c.Session), c.LastOp, c.Established.UnixMilli(), c.Timeout.Milliseconds())
		if c.LastXid >= 0 {
			fmt.Fprintf(&b, ",lcxid=0x%x", c.LastXid)
		}
		fmt.Fprintf(&b, ",lzxid=0x%x,lresp=%d,llat=%d,minlat=%d,avglat=%d,maxlat=%d", uint64(c.LastZxid), lastResponse(c),
			c.LastLatency.Milliseconds(), c.Latency.Min.Milliseconds(), c.Latency.Avg().Milliseconds(), c.Latency.Max.Milliseconds())
	}
	b.WriteString(")")
	return b.String()
}
