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

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor/incident"
)

// This file answers questions from the quorum's history: which znodes have changed (History), and how two moments
// differ (Difference).

// History returns the latest changes, at most the given number. If the quorum keeps no history, Told is false and there
// is no error. An error matches ErrAway, hbasemodel.ErrBadPath or ErrHidden, or explains why the quorum could not
// answer.
func (l *Monitor) History(ctx context.Context, of sourceapi.ChangeFilter, most int) (*apitypes.History, error) {
	if err := l.away(); err != nil {
		return nil, err
	}
	h := &apitypes.History{Rows: []*apitypes.Change{}}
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
	acls, hidden := l.checkACLs(ctx), 0
	err := acls.refuseUnlisted(of.Path)
	if err != nil {
		return nil, err
	}
	h.Since, err = someChanges(ctx, historian, of, own, selects, func(c sourceapi.Change) {
		if !acls.showsChange(&c) {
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
		if !acls.showsChange(c) { // it was protected later on
			hidden++
			continue
		}
		change, err := l.change(c)
		if err != nil {
			return nil, err
		}
		h.Rows = append(h.Rows, change)
	}
	noteHidden(&h.Completeness, hidden)
	return h, nil
}

// maxDifferences bounds the rows of a Difference.
const maxDifferences = 100_000

// Difference compares the state that the Monitor shows with the state at from. It returns the same errors as History.
func (l *Monitor) Difference(ctx context.Context, from time.Time) (*apitypes.Difference, error) {
	if err := l.away(); err != nil {
		return nil, err
	}
	d := &apitypes.Difference{From: from, To: l.Now(), Rows: []apitypes.DescribedEvent{}}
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
	if err := historian.Was(ctx, d.To, &departureCopier{model, l.model}); err != nil {
		return nil, err
	}
	for _, e := range l.publicView(model).Events(0, maxDifferences).Events {
		d.Rows = append(d.Rows, incident.Describe(e))
	}
	all := len(model.Events(0, maxDifferences).Events)
	noteHidden(&d.Completeness, all-len(d.Rows))
	d.Cut = all == maxDifferences
	return d, l.attribute(ctx, historian, d)
}

// attribute sets the time and the author of each row from the last change to its znode.
func (l *Monitor) attribute(ctx context.Context, historian sourceapi.Historian, d *apitypes.Difference) error {
	type lastChanges struct{ last, deleted *sourceapi.Change }
	byPath := map[string]*lastChanges{} // by path
	for _, h := range d.Rows {
		byPath[h.Origin.Path] = &lastChanges{}
	}
	all := sourceapi.ChangeFilter{Path: "/", Below: true, Since: d.From}
	paths := slices.AppendSeq([]string{}, maps.Keys(byPath)) // nil would mean all
	differs := func(path string, _ *sourceapi.Change) bool { return byPath[path] != nil }
	_, err := someChanges(ctx, historian, all, paths, differs, func(c sourceapi.Change) {
		f := byPath[cmp.Or(c.After, c.Before).Path]
		if f.last = &c; c.After == nil {
			f.deleted = &c
		}
	})
	if err != nil {
		return err
	}
	for i := range d.Rows {
		h := &d.Rows[i]
		c := byPath[h.Origin.Path].last
		if h.Cause != "" { // another server may have the znode by now
			c = byPath[h.Origin.Path].deleted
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
	slices.SortStableFunc(d.Rows, func(a, b apitypes.DescribedEvent) int { return a.Time.Compare(b.Time) })
	return nil
}

// departureCopier is a sink that copies the causes of departures from another model after each Reset.
type departureCopier struct {
	*hbasemodel.Model
	source *hbasemodel.Model
}

// Reset implements hbasemodel.Sink.
func (e *departureCopier) Reset() {
	e.Model.Reset()
	for _, c := range e.source.Clusters() {
		if left, err := e.source.Departures(c.Parent); err == nil {
			for _, row := range left.Rows {
				e.Departed(row.Departure)
			}
		}
	}
}

// change decodes a change for users.
func (l *Monitor) change(c *sourceapi.Change) (*apitypes.Change, error) {
	shown := &apitypes.Change{
		Time: c.Time, Zxid: c.Zxid, Kind: c.Kind, Session: c.Session, Address: c.Address, User: c.User, Cause: c.Cause,
	}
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
			shown.Fields = append(shown.Fields, apitypes.Field{Name: name, Old: before[name], New: after[name]})
		}
	}
	return shown, nil
}

// serverOf returns the name of the server that owns an ephemeral znode.
func (l *Monitor) serverOf(z *hbasemodel.Znode) string {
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
		fields["acl"] = strings.TrimPrefix(fmt.Sprintf("%s, %s:%s %s", fields["acl"], a.Scheme, a.ID, a.Perms), ", ")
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

// selector chooses changes by their path, kind, time and author. The other fields of c may not be set yet.
type selector = func(path string, c *sourceapi.Change) bool

// filteringHistorian is a Historian that does less work if it knows which changes are wanted.
type filteringHistorian interface {
	SomeChanges(
		ctx context.Context, of sourceapi.ChangeFilter, paths []string, selects selector, each func(sourceapi.Change),
	) (since time.Time, err error)
}

// someChanges is like h.Changes, but delivers only the changes that selects accepts. paths is a hint: unless it is nil,
// it must list the znodes of all those changes.
func someChanges(
	ctx context.Context, h sourceapi.Historian, of sourceapi.ChangeFilter, paths []string,
	selects selector, each func(sourceapi.Change),
) (since time.Time, err error) {
	if s, is := h.(filteringHistorian); is {
		return s.SomeChanges(ctx, of, paths, selects, each)
	}
	return h.Changes(ctx, of, func(c sourceapi.Change) {
		if selects(cmp.Or(c.After, c.Before).Path, &c) {
			each(c)
		}
	})
}

// peeker is a Quorum that can read a znode more cheaply without its data and children.
type peeker interface {
	Peek(ctx context.Context, path string) (hbasemodel.Znode, error)
}

// peek reads a znode for its ACL, or to see whether it exists.
func (l *Monitor) peek(ctx context.Context, path string) (hbasemodel.Znode, error) {
	if p, is := l.o.Quorum.(peeker); is {
		return p.Peek(ctx, path)
	}
	z, _, err := l.o.Quorum.Read(ctx, path)
	return z, err
}

// whyNoHistory explains why the quorum is not an hbasemodel.Historian.
func (l *Monitor) whyNoHistory() string {
	if server, is := l.o.Quorum.(incident.LogHolder); is && server.FindingLog() == nil {
		return "this hquorum keeps no history: set " + textfmt.ServeFlags("--keep-history")
	}
	return "the client port does not show the past: ask an hquorum server " + textfmt.AdminPort() +
		textfmt.FlagOrField(", or use --zk-data DIR for the files of a ZooKeeper", "")
}
