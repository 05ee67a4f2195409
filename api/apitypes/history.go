package apitypes

import (
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// History lists the changes to a znode, or to its subtree.
type History struct {
	Completeness
	// Since is the time from which all changes are known.
	Since time.Time `json:"since,omitzero"`
	// Outages are the periods after Since in which changes may be missing.
	Outages []hbasemodel.Outage `json:"outages,omitempty"`
	// Absent means that the znode does not exist, and has not existed at any time after Since.
	Absent bool `json:"absent,omitempty"`
	// Cut means that there were more changes than requested. Rows has the latest.
	Cut bool `json:"cut"`
	// Below counts the changes in the subtree, if only the znode's own were requested.
	Below int `json:"below,omitempty" doc:"changes below the znode, where only its own were asked for"`
	// Rows are in chronological order.
	Rows []*Change `json:"rows"`
}

// Change is what a transaction did to a znode, and what that means.
type Change struct {
	Time time.Time             `json:"time"`
	Zxid int64                 `json:"zxid"`
	Kind hbasemodel.ChangeKind `json:"kind" enum:"created,deleted,data,acl"`
	Path string                `json:"path"`
	// Session is the session that made the change. Server is set if it belonged to a master or a region server.
	Session hbasemodel.SessionID `json:"session,omitzero"`
	Server  string               `json:"server,omitempty"`
	// Address is the client's host:port, and User is its authenticated identity, such as digest:joe. They are empty if
	// the quorum does not record them.
	Address string `json:"address,omitempty"`
	User    string `json:"user,omitempty"`
	// Cause says why an ephemeral znode was deleted.
	Cause hbasemodel.Cause `json:"cause,omitempty" enum:"closed,expired,withdrawn,deleted,shim-died,unknown"`
	// Crashed means that the session expired because its process had died.
	Crashed bool `json:"crashed,omitempty" doc:"the cause is expired because the process had died"`
	// Summary describes the znode's content after the change, or before it if the znode was deleted.
	Summary string `json:"summary,omitempty"`
	// Fields lists what changed in an existing znode.
	Fields []Field `json:"fields,omitempty"`
}

// By returns the name of the master or region server that made the change. For any other client it returns the session,
// with the address and the user if they are known. It returns "" if nobody made the change, because the znode went with
// its session.
func (c *Change) By() string {
	if c.sessionEnded() {
		return ""
	}
	return c.client()
}

func (c *Change) sessionEnded() bool {
	return c.Cause == hbasemodel.CauseClosed || c.Cause == hbasemodel.CauseExpired ||
		c.Cause == hbasemodel.CauseShimDied
}

func (c *Change) client() string {
	if c.Server != "" || c.Session == 0 {
		return c.Server
	}
	by := c.Session.String()
	if c.Address != "" {
		by += " from " + c.Address
	}
	if c.User != "" {
		by += " as " + c.User
	}
	return by
}

// Meaning describes the change in one line.
func (c *Change) Meaning() string {
	var parts []string
	for _, f := range c.Fields {
		before, after := fromDifference(f.Old, f.New)
		parts = append(parts, fmt.Sprintf("%s: %s → %s", f.Name, brief(before), brief(after)))
	}
	switch {
	case len(parts) > 0:
	case c.Kind == hbasemodel.DataSet, c.Kind == hbasemodel.ACLSet:
		parts = append(parts, "rewritten without a change")
	case c.sessionEnded():
		parts = append(parts, strings.TrimSuffix("its session ended: "+c.client(), ": "))
	case c.Cause != "" && c.Summary != "": // the summary may say that a server is up
		parts = append(parts, "was: "+brief(c.Summary))
	default:
		parts = append(parts, brief(c.Summary))
	}
	text := strings.Join(parts, ", ")
	if c.Cause != "" {
		left := hbasemodel.Event{Cause: c.Cause, Crashed: c.Crashed, Origin: hbasemodel.Origin{Path: c.Path}}
		text += " (" + serverstate.DepartureOfEvent(left).Words() + ")"
	}
	return strings.TrimSpace(text)
}

// Field is a part of a znode that was changed.
type Field struct {
	Name string `json:"name"`
	Old  string `json:"old"`
	New  string `json:"new"`
}

// Difference lists what differs between two moments.
type Difference struct {
	Completeness
	// From and To are the two moments.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// Rows has one event for each difference, with the time and the author of the last change.
	Rows []DescribedEvent `json:"rows"`
	// Cut means that Rows has reached its limit of 100,000, so that differences may be missing.
	Cut bool `json:"cut,omitempty" doc:"the rows have reached their limit, so differences may be missing"`
}

// maxValueRunes is how much of a value a line shows.
const maxValueRunes = 80

func brief(text string) string {
	if letters := []rune(text); len(letters) > maxValueRunes {
		return string(letters[:maxValueRunes]) + "…"
	}
	return text
}

// fromDifference drops most of the common start of two values, if brief would cut them off before they differ.
func fromDifference(a, b string) (string, string) {
	const kept = maxValueRunes / 4
	x, y, common := []rune(a), []rune(b), 0
	for common < min(len(x), len(y)) && x[common] == y[common] {
		common++
	}
	if common < maxValueRunes-kept || max(len(x), len(y)) <= maxValueRunes {
		return a, b
	}
	return "…" + string(x[common-kept:]), "…" + string(y[common-kept:])
}
