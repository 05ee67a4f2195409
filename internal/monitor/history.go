package monitor

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor/incident"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// History lists the changes to a znode, or to its subtree.
type History struct {
	Telling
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
	Time time.Time            `json:"time"`
	Zxid int64                `json:"zxid"`
	Kind sourceapi.ChangeKind `json:"kind" enum:"created,deleted,data,acl"`
	Path string               `json:"path"`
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

// Field is a part of a znode that was changed.
type Field struct {
	Name string `json:"name"`
	Old  string `json:"old"`
	New  string `json:"new"`
}

// By returns the name of the master or region server that made the change. For any other client it returns the session,
// with the address and the user if they are known.
func (c *Change) By() string {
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
	case c.Kind == sourceapi.DataSet, c.Kind == sourceapi.ACLSet:
		parts = append(parts, "rewritten without a change")
	default:
		parts = append(parts, brief(c.Summary))
	}
	if c.Cause != "" {
		left := hbasemodel.Event{Cause: c.Cause, Crashed: c.Crashed, Origin: hbasemodel.Origin{Path: c.Path}}
		parts = append(parts, "("+serverstate.LeaverOf(left).Words()+")")
	}
	return strings.Join(parts, ", ")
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

// History returns the latest changes, up to most of them. If the quorum keeps no history, Told is false and there is no
// error. An error matches ErrAway, hbasemodel.ErrBadPath or ErrHidden, or says why the quorum could not answer.
func (l *Lookout) History(ctx context.Context, of sourceapi.Changed, most int) (*History, error) {
	if err := l.away(); err != nil {
		return nil, err
	}
	h := &History{Rows: []*Change{}}
	historian, is := l.o.Quorum.(sourceapi.Historian)
	if !is {
		h.Reason = l.whyNoHistory()
		return h, nil
	}
	h.Told = true
	if of.Path != "/" {
		of.Path = strings.TrimRight(of.Path, "/") // shell completion leaves a trailing slash
	}
	var own []string // nil for the whole subtree
	if !of.Below {
		own, of.Below = []string{of.Path}, true
	}
	selects := func(path string, _ *sourceapi.Change) bool {
		if own != nil && path != of.Path {
			h.Below++
			return false
		}
		return true
	}
	var last []sourceapi.Change // a ring buffer once it is full
	count := 0
	rights, hidden := l.survey(ctx), 0
	err := rights.refuseUnlisted(of.Path)
	if err != nil {
		return nil, err
	}
	h.Since, err = someChanges(ctx, historian, of, own, selects, func(c sourceapi.Change) {
		if !rights.showsChange(&c) {
			hidden++
			return
		}
		if len(last) < most {
			last = append(last, c)
		} else {
			last[count%most] = c
		}
		count++
	})
	if err != nil {
		return nil, err
	}
	if known, knows := historian.(sourceapi.Outages); knows {
		if h.Outages, err = known.Outages(h.Since); err != nil {
			return nil, err
		}
	}
	if count+hidden == 0 {
		_, err := l.peek(ctx, of.Path)
		h.Absent = errors.Is(err, hbasemodel.ErrNoZnode)
	}
	h.Cut = count > len(last)
	for i := range last {
		c := &last[(count+i)%len(last)]
		if !rights.showsChange(c) { // it was protected later on
			hidden++
			continue
		}
		change, err := l.change(c)
		if err != nil {
			return nil, err
		}
		h.Rows = append(h.Rows, change)
	}
	h.hide(hidden)
	return h, nil
}

// Difference lists what differs between two moments.
type Difference struct {
	Telling
	// From and To are the two moments.
	From time.Time `json:"from"`
	To   time.Time `json:"to"`
	// Rows has one event for each difference, with the time and the author of the last change.
	Rows []incident.Happening `json:"rows"`
	// Cut means that Rows has reached its limit of 100,000, so that differences may be missing.
	Cut bool `json:"cut,omitempty" doc:"the rows have reached their limit, so differences may be missing"`
}

// maxDifferences bounds the rows of a Difference.
const maxDifferences = 100_000

// Difference compares the state that the Lookout shows with the state at from. It returns the same errors as History.
func (l *Lookout) Difference(ctx context.Context, from time.Time) (*Difference, error) {
	if err := l.away(); err != nil {
		return nil, err
	}
	d := &Difference{From: from, To: l.Now(), Rows: []incident.Happening{}}
	historian, is := l.o.Quorum.(sourceapi.Historian)
	if !is {
		d.Reason = l.whyNoHistory()
		return d, nil
	}
	d.Told = true
	model := hbasemodel.New(hbasemodel.Options{
		Parents: l.o.Parents, Events: maxDifferences, States: true, Now: func() time.Time { return d.To },
		RequiresLogin: l.requiresLogin(),
	})
	if err := historian.Was(ctx, from, model); err != nil {
		return nil, err
	}
	if err := historian.Was(ctx, d.To, &explained{model, l.model}); err != nil {
		return nil, err
	}
	for _, e := range l.publicView(model).Events(0, maxDifferences).Events {
		d.Rows = append(d.Rows, incident.NewHappening(e))
	}
	all := len(model.Events(0, maxDifferences).Events)
	d.hide(all - len(d.Rows))
	d.Cut = all == maxDifferences
	return d, l.attribute(ctx, historian, d)
}

// attribute sets the time and the author of each row from the last change to its znode.
func (l *Lookout) attribute(ctx context.Context, historian sourceapi.Historian, d *Difference) error {
	type fate struct{ last, deleted *sourceapi.Change }
	fates := map[string]*fate{} // by path
	for _, h := range d.Rows {
		fates[h.Origin.Path] = &fate{}
	}
	all := sourceapi.Changed{Path: "/", Below: true, Since: d.From}
	paths := slices.AppendSeq([]string{}, maps.Keys(fates)) // nil would mean all
	differs := func(path string, _ *sourceapi.Change) bool { return fates[path] != nil }
	_, err := someChanges(ctx, historian, all, paths, differs, func(c sourceapi.Change) {
		f := fates[cmp.Or(c.After, c.Before).Path]
		if f.last = &c; c.After == nil {
			f.deleted = &c
		}
	})
	if err != nil {
		return err
	}
	for i := range d.Rows {
		h := &d.Rows[i]
		c := fates[h.Origin.Path].last
		if h.Cause != "" { // another server may have the znode by now
			c = fates[h.Origin.Path].deleted
		}
		if c == nil {
			continue
		}
		change, err := l.change(c)
		if err != nil {
			return err
		}
		h.Time = c.Time
		if by := change.By(); by != h.Subject {
			h.By = by
		}
	}
	slices.SortStableFunc(d.Rows, func(a, b incident.Happening) int { return a.Time.Compare(b.Time) })
	return nil
}

// explained is a sink that copies the causes of departures from another model after each Reset.
type explained struct {
	*hbasemodel.Model
	known *hbasemodel.Model
}

// Reset implements hbasemodel.Sink.
func (e *explained) Reset() {
	e.Model.Reset()
	for _, c := range e.known.Clusters() {
		if left, err := e.known.Departures(c.Parent); err == nil {
			for _, row := range left.Rows {
				e.Departed(row.Departure)
			}
		}
	}
}

// change decodes a change for users.
func (l *Lookout) change(c *sourceapi.Change) (*Change, error) {
	shown := &Change{Time: c.Time, Zxid: c.Zxid, Kind: c.Kind, Session: c.Session, Address: c.Address, User: c.User,
		Cause: c.Cause}
	shown.Crashed = c.Crashed
	if c.Owned != nil {
		shown.Server = l.serverOf(c.Owned)
	}
	var sides [2]*Znode
	for i, z := range []*hbasemodel.Znode{c.Before, c.After} {
		if z == nil {
			continue
		}
		side, err := l.show(*z, nil)
		if err != nil {
			return nil, err
		}
		sides[i], shown.Path = side, side.Path
		if shown.Summary = side.Text; side.Decoded != nil {
			shown.Summary = side.Decoded.Summary
		}
	}
	if sides[0] == nil || sides[1] == nil {
		return shown, nil
	}
	before, after := fieldsOf(sides[0]), fieldsOf(sides[1])
	// What is not shown may differ too: a secret, the end of a large value, or the hash of a password.
	if text, raw := after["data"]; raw && text == before["data"] && !bytes.Equal(c.Before.Data, c.After.Data) {
		before["data"] = fmt.Sprintf("%d bytes", len(c.Before.Data))
		after["data"] = fmt.Sprintf("%d other bytes", len(c.After.Data))
	}
	if after["acl"] == before["acl"] && !slices.Equal(c.Before.ACL, c.After.ACL) {
		after["acl"] += " (another password)"
	}
	names := maps.Clone(before)
	maps.Copy(names, after)
	for _, name := range slices.Sorted(maps.Keys(names)) {
		if before[name] != after[name] {
			shown.Fields = append(shown.Fields, Field{name, before[name], after[name]})
		}
	}
	return shown, nil
}

// serverOf returns the name of the server that owns an ephemeral znode.
func (l *Lookout) serverOf(z *hbasemodel.Znode) string {
	_, rel, _ := l.clusterOf(z.Path)
	v := znodes.Decode(rel, z.Data)
	if m, is := v.Message.(payload.Master); is && m.Server != (payload.ServerName{}) {
		return m.Server.String()
	}
	return v.Name
}

// fieldsOf returns the ACL and the data of a znode as text, by field name.
func fieldsOf(z *Znode) map[string]string {
	fields := map[string]string{}
	for _, a := range z.ACL {
		fields["acl"] = strings.TrimSpace(fmt.Sprintf("%s %s:%s %s", fields["acl"], a.Scheme, a.ID, a.Perms))
	}
	switch {
	case z.Decoded != nil && z.Decoded.Message != nil:
		var message any
		numbers := json.NewDecoder(bytes.NewReader(z.Decoded.Message))
		numbers.UseNumber()
		_ = numbers.Decode(&message) // it was encoded just now
		flatten(fields, "", message)
	case z.Secret:
		fields["data"] = fmt.Sprintf("%d bytes", z.Stat.DataLength)
	case z.Null:
		fields["data"] = "null"
	default:
		fields["data"] = z.Text + z.Hex
	}
	return fields
}

// flatten adds the values of a decoded JSON message to fields, under dotted names that begin with name.
func flatten(fields map[string]string, name string, message any) {
	inner := func(key string) string { return strings.TrimPrefix(name+"."+key, ".") }
	switch m := message.(type) {
	case map[string]any:
		for key, value := range m {
			flatten(fields, inner(key), value)
		}
	case []any:
		for i, value := range m {
			flatten(fields, inner(fmt.Sprint(i)), value)
		}
	default:
		fields[name] = fmt.Sprint(m)
	}
}
