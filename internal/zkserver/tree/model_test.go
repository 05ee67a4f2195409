package tree_test

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"sort"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// model interprets requests one at a time on plain maps.
type model struct {
	nodes    map[string]*modelNode
	sessions map[znode.SessionID]record.Session
	zxid     znode.Zxid // of the request under way, or else the last one
	changes  int        // by the request under way
	events   []event
	noted    func(znode.Path) bool    // nil: none are
	notes    map[record.Ephemeral]any // a record.Arrival or a record.Departure
	limited  bool                     // /b has the quota of mostZnodes and mostBytes
}

const (
	mostZnodes = 4
	mostBytes  = 30
)

type modelNode struct {
	data                       []byte
	acl                        []znode.ACL
	czxid, mzxid, pzxid        znode.Zxid
	ctime, mtime               int64
	version, aversion, creates int32
	owner                      znode.SessionID
	container                  bool
	ttl                        int64
}

// newModel returns the tree of a new world, whose last zxid that is.
func newModel(last znode.Zxid) *model {
	m := &model{nodes: map[string]*modelNode{}, sessions: map[znode.SessionID]record.Session{}, notes: map[record.Ephemeral]any{}, zxid: last}
	for _, p := range []string{"/", "/zookeeper", "/zookeeper/quota"} {
		m.nodes[p] = &modelNode{data: []byte{}, acl: znode.OpenACL}
	}
	m.nodes["/zookeeper/config"] = &modelNode{data: []byte{}, acl: znode.ReadACL, aversion: -1}
	return m
}

func (m *model) children(p string) (n int32) {
	prefix := strings.TrimSuffix(p, "/") + "/"
	for q := range m.nodes {
		if q != "/" && strings.HasPrefix(q, prefix) && !strings.Contains(q[len(prefix):], "/") {
			n++
		}
	}
	return n
}

func (m *model) stat(p string) znode.Stat {
	n := m.nodes[p]
	return znode.Stat{
		Czxid: n.czxid, Mzxid: n.mzxid, Pzxid: n.pzxid, Ctime: n.ctime, Mtime: n.mtime,
		Version: n.version, Aversion: n.aversion, Cversion: n.creates*2 - m.children(p),
		EphemeralOwner: znode.Owner(n.owner), DataLength: int32(len(n.data)), NumChildren: m.children(p),
	}
}

// usage returns what counts against the quota of /b.
func (m *model) usage() (znodes, bytes int) {
	for p, n := range m.nodes {
		if p == "/b" || strings.HasPrefix(p, "/b/") {
			znodes++
			bytes += len(n.data)
		}
	}
	return znodes, bytes
}

// exceeds reports whether a change at p goes beyond the quota.
func (m *model) exceeds(p string, znodes, bytes int) bool {
	if !m.limited || p != "/b" && !strings.HasPrefix(p, "/b/") {
		return false
	}
	n, size := m.usage()
	return znodes != 0 && n+znodes > mostZnodes || bytes != 0 && size+bytes > mostBytes
}

// copy is for taking a failed multi back.
func (m *model) copy() map[string]*modelNode {
	nodes := map[string]*modelNode{}
	for p, n := range m.nodes {
		c := *n
		nodes[p] = &c
	}
	return nodes
}

func text(acl []znode.ACL) string { return fmt.Sprint(acl) }

func (m *model) event(t znode.EventType, p string) {
	m.changes++
	e := event{m.zxid, t, znode.Path(p), text(m.nodes[p].acl), text(nil)}
	if t != znode.EventDataChanged {
		e.pacl = text(m.nodes[parent(p)].acl)
	}
	m.events = append(m.events, e)
}

// do does a request, which has a zxid only if it changes something or must be heard of.
func (m *model) do(r tree.Request) tree.Result {
	m.zxid++
	m.changes = 0
	result := m.request(r)
	if s, ok := m.sessions[r.Session]; ok && m.changes > 0 && !r.Internal {
		s.Client = record.Client{Address: r.From, User: r.Identity.User()}
		m.sessions[r.Session] = s
	}
	if _, touches := r.Op.(tree.NoOp); m.changes == 0 && !touches && r.ForwardedBy.Server == "" {
		m.zxid--
	}
	return result
}

func (m *model) request(r tree.Request) tree.Result {
	multi, ok := r.Op.(tree.Multi)
	if !ok {
		return m.one(r, r.Op)
	}
	before, events, notes := m.copy(), len(m.events), maps.Clone(m.notes)
	result := tree.Result{}
	for _, op := range multi.Ops {
		if c, ok := op.(tree.Create); ok {
			if c.Kind == tree.KindTTL && c.Mode != 5 && c.Mode != 6 {
				c.Kind = tree.KindCreate
			}
			if c.Mode == 4 {
				c.Kind = tree.KindContainer
			}
			op = c
		}
		if result.Err != nil {
			result.Multi = append(result.Multi, tree.Result{Err: tree.ErrRuntimeInconsistency})
			continue
		}
		one := m.one(r, op)
		if one.Err != nil {
			m.nodes, m.events, m.notes, m.changes = before, m.events[:events], notes, 0
			result.Err = one.Err
			result.Multi = make([]tree.Result, len(result.Multi))
		}
		result.Multi = append(result.Multi, one)
	}
	return result
}

// validPath is for the paths that the tests use.
func validPath(p string) bool {
	if p == "/" {
		return true
	}
	if !strings.HasPrefix(p, "/") || strings.ContainsAny(p, "\x00\x01") {
		return false
	}
	for _, name := range strings.Split(p[1:], "/") {
		if name == "" || name == "." || name == ".." {
			return false
		}
	}
	return true
}

// parent returns the part before the last slash; the root is also called "".
func parent(p string) string {
	if p = p[:strings.LastIndex(p, "/")]; p == "" {
		return "/"
	}
	return p
}

// attempt is one operation of a request.
type attempt struct {
	*model
	r          tree.Request
	sessionErr error // why the session may not write
}

func (m *model) one(r tree.Request, op tree.Op) (result tree.Result) {
	a := attempt{model: m, r: r}
	switch s, ok := m.sessions[r.Session]; {
	case r.Internal:
	case !ok || s.Timeout == 0:
		a.sessionErr = tree.ErrSessionExpired
	case s.Epoch != r.Epoch:
		a.sessionErr = tree.ErrSessionMoved
	}
	switch op := op.(type) {
	case tree.Create:
		return a.create(op)
	case tree.Delete:
		result.Err = a.delete(op)
	case tree.DeleteContainer:
		result.Err = a.deleteContainer(op)
	case tree.SetData:
		if result.Err = a.setData(op); result.Err == nil {
			result.Stat = m.stat(string(op.Path))
		}
	case tree.SetACL:
		if result.Err = a.setACL(op); result.Err == nil {
			result.Stat = m.stat(string(op.Path))
		}
	case tree.Check:
		result.Err = a.check(op)
	case tree.OpenSession:
		if _, ok := m.sessions[op.ID]; ok {
			return tree.Result{Err: tree.ErrSessionExists}
		}
		m.sessions[op.ID] = op.Session
		m.changes++
		return tree.Result{Epoch: op.Session.Epoch}
	case tree.MoveSession:
		result.Epoch, result.Err = a.moveSession(op)
	case tree.CloseSession:
		if result = a.deleteEphemerals(op, math.MaxInt); result.Err == nil {
			delete(m.sessions, op.ID)
			m.changes++
		}
	case tree.DeleteEphemerals:
		result = a.deleteEphemerals(op.End, op.Most)
	case tree.SetArrival:
		result.Err = a.setArrival(op)
	case tree.ForgetDepartures:
		for _, s := range op.Znodes {
			if _, left := m.notes[s].(record.Departure); left {
				delete(m.notes, s)
			}
			m.changes++
		}
	}
	return result
}

func (a attempt) may(acl []znode.ACL, perm znode.Perms) bool {
	return a.r.Internal || a.r.Identity.Allow(acl, perm)
}

func hasParent(p string) bool { return strings.Contains(p, "/") && !strings.Contains(p, "\x00") }

func special(p string) bool {
	return slices.Contains([]string{"/", "/zookeeper", "/zookeeper/quota", "/zookeeper/config"}, p)
}

func (a attempt) create(op tree.Create) tree.Result {
	fail := func(err error) tree.Result { return tree.Result{Err: err} }
	p := string(op.Path)
	sequential := op.Mode == 2 || op.Mode == 3 || op.Mode == 6
	ephemeral := op.Mode == 1 || op.Mode == 3
	ttlMode := op.Mode == 5 || op.Mode == 6
	ttl := int64(-1)
	if op.Kind == tree.KindTTL {
		ttl = op.TTL
	}
	if op.Mode < 0 || op.Mode > 6 {
		return fail(tree.ErrBadArguments)
	}
	if ttlMode && (ttl <= 0 || ttl >= 1<<40) || !ttlMode && ttl >= 0 || !ttlMode && op.Kind == tree.KindTTL {
		return fail(tree.ErrBadArguments)
	}
	if a.sessionErr != nil {
		return fail(a.sessionErr)
	}
	if !hasParent(p) {
		return fail(tree.ErrBadArguments)
	}
	acl, err := op.ACL, error(nil)
	if !a.r.Internal {
		acl, err = a.r.Identity.Fix(acl)
	}
	if err != nil {
		return fail(tree.ErrInvalidACL)
	}
	up := a.nodes[parent(p)]
	if up == nil {
		return fail(tree.ErrNoNode)
	}
	if !a.may(up.acl, znode.Create) {
		return fail(tree.ErrNoAuth)
	}
	if sequential {
		p += fmt.Sprintf("%010d", up.creates)
	}
	if !validPath(p) {
		return fail(tree.ErrBadArguments)
	}
	if a.nodes[p] != nil {
		return fail(tree.ErrNodeExists)
	}
	if up.owner != 0 {
		return fail(tree.ErrNoChildrenForEphemerals)
	}
	if a.exceeds(p, 1, len(op.Data)) {
		return fail(tree.ErrQuotaExceeded)
	}
	n := &modelNode{data: op.Data, acl: acl, czxid: a.zxid, mzxid: a.zxid, pzxid: a.zxid, ctime: a.r.Now, mtime: a.r.Now}
	switch {
	case op.Kind == tree.KindContainer:
		n.container = true
	case op.Kind == tree.KindTTL:
		n.ttl = op.TTL
	case ephemeral:
		n.owner = a.r.Session
	}
	a.nodes[p] = n
	a.arrived(a.r, p)
	up.creates++
	up.pzxid = a.zxid
	a.event(znode.EventCreated, p)
	return tree.Result{Path: znode.Path(p), Stat: a.stat(p)}
}

func (a attempt) delete(op tree.Delete) error {
	p := string(op.Path)
	switch {
	case a.sessionErr != nil:
		return a.sessionErr
	case !hasParent(p) || special(p):
		return tree.ErrBadArguments
	case a.nodes[parent(p)] == nil:
		return tree.ErrNoNode
	case !a.may(a.nodes[parent(p)].acl, znode.Delete):
		return tree.ErrNoAuth
	case a.nodes[p] == nil:
		return tree.ErrNoNode
	case op.Version != -1 && op.Version != a.nodes[p].version:
		return tree.ErrBadVersion
	case a.children(p) > 0:
		return tree.ErrNotEmpty
	}
	d := record.Departure{Cause: record.CauseDeleted, By: a.r.Session, ByAddress: a.r.From}
	if s := a.sessions[a.r.Session]; a.nodes[p].owner == a.r.Session {
		d = record.Departure{Cause: record.CauseWithdrawn, Address: a.r.From, Heard: a.r.Now, Timeout: s.Timeout, Server: s.Server}
	}
	a.left(a.r, p, d)
	a.remove(p)
	return nil
}

func (a attempt) deleteContainer(op tree.DeleteContainer) error {
	p := string(op.Path)
	switch {
	case !hasParent(p) || special(p):
		return tree.ErrBadArguments
	case a.nodes[p] == nil:
		return tree.ErrNoNode
	case a.children(p) > 0:
		return tree.ErrNotEmpty
	case a.nodes[p].owner != 0:
		return tree.ErrBadVersion
	case a.sessionErr != nil:
		return a.sessionErr
	case !a.may(a.nodes[parent(p)].acl, znode.Delete):
		return tree.ErrNoAuth
	}
	a.remove(p)
	return nil
}

func (a attempt) setData(op tree.SetData) error {
	p := string(op.Path)
	switch {
	case a.sessionErr != nil:
		return a.sessionErr
	case !validPath(p):
		return tree.ErrBadArguments
	case a.nodes[p] == nil:
		return tree.ErrNoNode
	case !a.may(a.nodes[p].acl, znode.Write):
		return tree.ErrNoAuth
	case a.exceeds(p, 0, len(op.Data)-len(a.nodes[p].data)):
		return tree.ErrQuotaExceeded
	case op.Version != -1 && op.Version != a.nodes[p].version:
		return tree.ErrBadVersion
	}
	n := a.nodes[p]
	n.data, n.mzxid, n.mtime = op.Data, a.zxid, a.r.Now
	n.version++
	a.event(znode.EventDataChanged, p)
	return nil
}

func (a attempt) setACL(op tree.SetACL) error {
	p := string(op.Path)
	if a.sessionErr != nil {
		return a.sessionErr
	}
	if !validPath(p) {
		return tree.ErrBadArguments
	}
	acl, err := a.r.Identity.Fix(op.ACL)
	switch {
	case err != nil:
		return tree.ErrInvalidACL
	case a.nodes[p] == nil:
		return tree.ErrNoNode
	case !a.may(a.nodes[p].acl, znode.Admin):
		return tree.ErrNoAuth
	case op.Version != -1 && op.Version != a.nodes[p].aversion:
		return tree.ErrBadVersion
	}
	a.nodes[p].acl = acl
	a.nodes[p].aversion++
	a.changes++
	return nil
}

func (a attempt) check(op tree.Check) error {
	p := string(op.Path)
	switch {
	case a.sessionErr != nil:
		return a.sessionErr
	case !validPath(p):
		return tree.ErrBadArguments
	case a.nodes[p] == nil:
		return tree.ErrNoNode
	case !a.may(a.nodes[p].acl, znode.Read):
		return tree.ErrNoAuth
	case op.Version != -1 && op.Version != a.nodes[p].version:
		return tree.ErrBadVersion
	}
	return nil
}

// deleteEphemerals takes away what a session that ends has made, or some of it.
func (a attempt) deleteEphemerals(op tree.CloseSession, most int) (result tree.Result) {
	s, ok := a.sessions[op.ID]
	if !ok || s.Timeout == 0 && !a.r.Internal {
		return tree.Result{Err: tree.ErrSessionExpired}
	}
	if s.Epoch != a.r.Epoch {
		return tree.Result{Err: tree.ErrSessionMoved}
	}
	var gone []string
	for p, n := range a.nodes {
		if n.owner == op.ID {
			gone = append(gone, p)
		}
	}
	sort.Strings(gone)
	for _, p := range gone[:min(len(gone), most)] {
		d := record.Departure{Cause: record.CauseClosed, Address: op.Address, Heard: op.Heard, Silence: op.Silence, Timeout: s.Timeout, Server: s.Server}
		if op.Expired {
			d.Cause, d.Connection = record.CauseExpired, record.ConnectionEnded
			if op.Connected {
				d.Connection = record.ConnectionOpen
			}
		}
		if op.Orphaned {
			d.Cause, d.Connection = record.CauseServerDied, record.ConnectionUnknown
		}
		a.left(a.r, p, d)
		a.remove(p)
		result.Multi = append(result.Multi, tree.Result{Path: znode.Path(p)})
	}
	return result
}

func (a attempt) moveSession(op tree.MoveSession) (epoch int64, err error) {
	s, ok := a.sessions[op.ID]
	if !ok || s.Timeout == 0 {
		return 0, tree.ErrSessionExpired
	}
	if a.r.Session == op.ID && a.r.Epoch != s.Epoch {
		return 0, tree.ErrSessionMoved
	}
	s.Server, s.Timeout, s.Epoch = op.Shim, op.Timeout, s.Epoch+1
	a.sessions[op.ID] = s
	a.changes++
	if op.Timeout == 0 {
		return s.Epoch, nil
	}
	for p, n := range a.nodes {
		if n.owner == op.ID {
			a.arrived(tree.Request{Session: op.ID, From: a.r.From}, p)
		}
	}
	return s.Epoch, nil
}

func (m *model) remove(p string) {
	m.event(znode.EventDeleted, p)
	delete(m.nodes, p)
	m.nodes[parent(p)].pzxid = m.zxid
}

func (a attempt) setArrival(op tree.SetArrival) error {
	switch s, ok := a.sessions[op.Ephemeral.Session]; {
	case !ok:
		return tree.ErrSessionExpired
	case s.Epoch != a.r.Epoch:
		return tree.ErrSessionMoved
	}
	if n := a.nodes[string(op.Ephemeral.Path)]; n == nil || n.owner != op.Ephemeral.Session || n.ctime != op.Ephemeral.Since || n.czxid != op.Arrival.Czxid {
		return tree.ErrNoNode
	}
	a.notes[op.Ephemeral] = op.Arrival
	a.changes++
	return nil
}

// stay returns the stay of the znode at p, if it is noted.
func (m *model) stay(p string) (s record.Ephemeral, ok bool) {
	n := m.nodes[p]
	return record.Ephemeral{Session: n.owner, Since: n.ctime, Path: znode.Path(p)}, m.noted != nil && n.owner != 0 && m.noted(znode.Path(p))
}

func (m *model) arrived(r tree.Request, p string) {
	if stay, ok := m.stay(p); ok {
		s := m.sessions[r.Session]
		m.notes[stay] = record.Arrival{Czxid: m.nodes[p].czxid, Timeout: s.Timeout, Address: r.From, Server: s.Server}
	}
}

// left notes why the znode at p goes. Of an owner that was not asked, only the arrival tells.
func (m *model) left(r tree.Request, p string, d record.Departure) {
	stay, ok := m.stay(p)
	if !ok {
		return
	}
	if a, ok := m.notes[stay].(record.Arrival); ok && d.Cause == record.CauseDeleted {
		d.Timeout, d.Address, d.Server = a.Timeout, a.Address, a.Server
		if a.Server == "" {
			d.Connection = record.ConnectionEnded
		}
	}
	d.Czxid, d.Left = m.nodes[p].czxid, r.Now
	m.notes[stay] = d
}
