package serverstate

import (
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// Casual reports whether a refusal may be that of a port scanner: the client has shown neither credentials nor a
// session, and has not kept trying.
func Casual(r hbasemodel.RefusedLogin) bool {
	const minAttempts, minTime = 10, 30 * time.Second
	return r.Anonymous && r.Session == 0 && (r.Count < minAttempts || r.Last.Sub(r.First) < minTime)
}

// Unread says which znodes of a cluster could not be read, and which login would help. It returns "" if all were read.
func Unread(c *hbasemodel.Cluster) string {
	switch {
	case len(c.Hidden) == 0 && c.Withheld:
		return "Names from HBase's own servers are " + textfmt.HiddenFromVisitors + "; " + textfmt.VisitorAdvice()
	case len(c.Hidden) == 0:
		return ""
	}
	const most = 20
	names := strings.Join(c.Hidden[:min(len(c.Hidden), most)], ", ")
	if len(c.Hidden) > most {
		names += " and more"
	}
	if c.Withheld {
		return "Protected in " + c.Parent + ", and " + textfmt.HiddenFromVisitors + ": " + names + "; " + textfmt.VisitorAdvice()
	}
	return "ACLs hide " + names + " in " + c.Parent + "; " + textfmt.LoginAdvice()
}
