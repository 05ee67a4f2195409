package dashboard

import (
	"bytes"
	"cmp"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"mime"
	"net/http"
	"path"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/monitor"
)

// This file supplies the znode browser: the tree, the open znode, its recent changes, and the download of its data.

// maxChildren is how many children of a znode the tree shows at once.
const maxChildren = 200

// maxLevels is how many levels of a path the tree and the breadcrumbs show one by one. Each level repeats the path so
// far, so the remaining levels are shown as a single step.
const maxLevels = 16

// branch is a znode in the tree.
type branch struct {
	*pageView
	Path, Name string
	Level      int
	Open, Here bool
	Children   []branch
	Unshown    int
	// Paging is set for the znode whose children the filter applies to.
	Paging  paging
	Problem string
}

// Leaf reports whether the znode is known to have no children.
func (b branch) Leaf() bool { return b.Open && len(b.Children)+b.Unshown+b.Paging.All == 0 }

// Pages returns the Paging of the one znode at or below b that has any.
func (b branch) Pages() paging {
	for _, child := range b.Children {
		if b.Paging.All == 0 && child.Open {
			return child.Pages()
		}
	}
	return b.Paging
}

// ZnodePath returns the path of the requested znode. The slash at its start may be missing, and one may follow it.
func (v *pageView) ZnodePath() string {
	if p := v.Ask("path"); p != "" {
		return "/" + strings.TrimSuffix(strings.TrimPrefix(p, "/"), "/")
	}
	if v.Cluster != "" {
		return v.Cluster
	}
	return "/"
}

// Filtered returns the znode whose children the filter applies to. That is the open znode, or its parent if it has no
// children. It stays the same while a filter is set, so that the reader can open one match after another.
func (v *pageView) Filtered() string {
	if in := v.Ask("in"); in != "" && v.narrowsTree() {
		return in
	}
	if z, err := v.read(v.ZnodePath()); err == nil && len(z.Children) == 0 {
		return path.Dir(v.ZnodePath())
	}
	return v.ZnodePath()
}

func (v *pageView) narrowsTree() bool { return v.sought() != "" || v.pageNumber("part") > 0 }

// Link returns a link to the znode. It keeps a filter and a page that are for the znode's siblings or ancestors.
func (b branch) Link() string {
	in := b.Filtered()
	if b.narrowsTree() && b.Path != in && strings.HasPrefix(b.Path, strings.TrimSuffix(in, "/")+"/") {
		return b.To("znodes", "path", b.Path, "in", in, "q", b.Ask("q"), "part", b.Ask("part"))
	}
	return b.To("znodes", "path", b.Path)
}

// read returns a znode. It reads each znode only once for a page.
func (v *pageView) read(path string) (*monitor.Znode, error) {
	if r, ok := v.znodes[path]; ok {
		return r.znode, r.err
	}
	ctx, cancel := v.withQueryTimeout(v.ctx)
	defer cancel()
	if v.znodes == nil {
		v.znodes, v.readZnode = map[string]readZnode{}, monitor.Znodes(v.board.l)
	}
	z, err := v.readZnode(ctx, path)
	v.znodes[path] = readZnode{z, err}
	return z, err
}

type readZnode struct {
	znode *monitor.Znode
	err   error
}

// Tree returns the path from the root to the requested znode, with the siblings at each level.
func (v *pageView) Tree() (branch, error) {
	if _, err := asCardError(v.read("/")); err != nil {
		return branch{}, err
	}
	return v.branch("/", "/", v.ZnodePath(), 1), nil
}

// branch builds the tree below path, which is on the way to goal.
func (v *pageView) branch(path, name, goal string, level int) branch {
	b := branch{pageView: v, Path: path, Name: name, Level: level, Open: true, Here: path == goal}
	z, err := v.read(path)
	if err != nil {
		if b.Problem = err.Error(); errors.Is(err, hbasemodel.ErrHidden) {
			b.Problem = "protected by its ACL"
		}
		return b
	}
	below := strings.TrimSuffix(path, "/") + "/"
	rest, onward := strings.CutPrefix(goal, below)
	next, _, _ := strings.Cut(rest, "/")
	names := z.Children
	shown := names[:min(len(names), maxChildren)]
	if sought := v.sought(); path == v.Filtered() {
		matches := func(name string) bool { return contains(name, sought) }
		shown, b.Paging = pagedBy(v, "part", maxChildren, names, matches)
		names = shown
	}
	b.Unshown = len(names) - len(shown)
	if onward && next != "" && slices.Contains(z.Children, next) && !slices.Contains(shown, next) {
		shown = append(slices.Clone(shown), next)
		if slices.Contains(names, next) {
			b.Unshown--
		}
	}
	for _, name := range shown {
		child := branch{pageView: v, Path: below + name, Name: name, Level: level + 1}
		if onward && name == next {
			if level >= maxLevels {
				name = rest
			}
			child = v.branch(below+name, name, goal, level+1)
		}
		b.Children = append(b.Children, child)
	}
	return b
}

// crumb is one step of the breadcrumb trail to a znode.
type crumb struct{ Path, Name string }

func crumbs(path string) []crumb {
	steps := []crumb{{"/", "/"}}
	at := ""
	for _, name := range strings.SplitN(strings.Trim(path, "/"), "/", maxLevels) {
		if name != "" {
			at += "/" + name
			steps = append(steps, crumb{at, name})
		}
	}
	return steps
}

// Znode returns the requested znode and its decoded content.
func (v *pageView) Znode() any {
	path := v.ZnodePath()
	z, err := v.read(path)
	d := struct {
		Path    string
		Crumbs  []crumb
		Z       *monitor.Znode
		Message string
		Owner   *hbasemodel.Session
		Missing bool
		Bad     bool
		Problem string
		// Protected means that the Problem is an ACL.
		Protected bool
	}{Protected: errors.Is(err, hbasemodel.ErrHidden), Path: path, Crumbs: crumbs(path), Z: z}
	switch {
	case errors.Is(err, hbasemodel.ErrNoZnode):
		d.Missing = true
	case errors.Is(err, hbasemodel.ErrBadPath):
		d.Bad = true
	case err != nil:
		d.Problem = err.Error()
	default:
		d.Owner = v.Session(z.Stat.EphemeralOwner)
		if z.Decoded != nil {
			d.Message = indent(z.Decoded.Message)
		}
	}
	return d
}

// permissions spells out the letters of an ACL's entry, such as "rw".
func permissions(letters string) string {
	var all []string
	for _, word := range []string{"create", "delete", "read", "write", "administer"} {
		if strings.Contains(letters, word[:1]) {
			all = append(all, word)
		}
	}
	return cmp.Or(strings.Join(all, ", "), "do nothing")
}

// indent formats a JSON message over several lines. It returns "" for an empty message.
func indent(message json.RawMessage) string {
	if len(message) == 0 || string(message) == "null" || string(message) == "{}" {
		return ""
	}
	var out bytes.Buffer
	if json.Indent(&out, message, "", "  ") != nil {
		return string(message)
	}
	return out.String()
}

// dump converts a hexadecimal string to a hex dump.
func dump(text string) string {
	data, _ := hex.DecodeString(text) // the monitor has encoded it
	return hex.Dump(data)
}

// maxChanges is how many changes of a znode its page shows.
const maxChanges = 20

var changeWords = map[hbasemodel.ChangeKind]string{
	hbasemodel.ZnodeCreated: "Created", hbasemodel.ZnodeDeleted: "Deleted",
	hbasemodel.DataSet: "Data set", hbasemodel.ACLSet: "ACL set",
}

// Changes returns the latest changes of the open znode, the latest first. They cover at least a day, and the last
// change of its data. For a znode that does not exist, they cover the whole history.
func (v *pageView) Changes() (*apitypes.History, error) {
	l := v.board.l
	if v.readsRecent() {
		recent, end, err := v.board.recent(v.ctx)
		if err != nil {
			return nil, cardError{err}
		}
		defer end()
		l = recent
	}
	of := sourceapi.ChangeFilter{Path: v.ZnodePath()}
	if z, err := v.read(of.Path); err == nil {
		of.Since = slices.MinFunc([]time.Time{v.now.Add(-24 * time.Hour), z.Stat.Mtime}, time.Time.Compare)
	}
	h, err := asCardError(l.History(v.ctx, of, maxChanges))
	if err != nil {
		return nil, err
	}
	slices.Reverse(h.Rows)
	return h, nil
}

// readsRecent reports whether the page is live, and its changes come from the history's files.
func (v *pageView) readsRecent() bool { return v.board.recent != nil && !v.board.l.IsPast() }

// changesDependency covers the znode's stat and ACL, and whether it and its ancestors may be read. It leaves out
// the time, because each new revision reads the history again.
func (v *pageView) changesDependency() string {
	if !v.readsRecent() {
		return ""
	}
	state := fmt.Sprintln(v.ZnodePath())
	for _, c := range crumbs(v.ZnodePath()) {
		_, err := v.read(c.Path)
		state += fmt.Sprintln(err == nil)
	}
	if z, err := v.read(v.ZnodePath()); err == nil {
		state += fmt.Sprintln(z.Stat.Mzxid, z.ACL)
	}
	return state
}

// Complete returns a link to this page with its deferred card.
func (v *pageView) Complete() string { return v.with(completeParameter, "1") }

// data answers with all the data of a znode: as plain text if it is UTF-8, and otherwise as a download.
func (b *board) data(w http.ResponseWriter, r *http.Request) {
	if refused, is := refusalOf(r); is {
		http.Error(w, refused.why.Error(), refused.status)
		return
	}
	at := cmp.Or(r.FormValue("path"), "/")
	data, err := b.l.Data(r.Context(), at)
	if err != nil {
		http.Error(w, err.Error(), statusOf(err))
		return
	}
	h := w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Type", "text/plain; charset=utf-8")
	if !utf8.Valid(data) {
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(at)}))
	}
	_, _ = w.Write(data) // the reader may be gone
}

// statusOf returns the status for an error of reading a znode.
func statusOf(err error) int {
	switch {
	case errors.Is(err, hbasemodel.ErrBadPath):
		return http.StatusBadRequest
	case errors.Is(err, hbasemodel.ErrHidden):
		return http.StatusForbidden
	case errors.Is(err, hbasemodel.ErrNoZnode):
		return http.StatusNotFound
	}
	return http.StatusServiceUnavailable
}
