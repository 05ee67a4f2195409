package hbasemodel

import (
	"maps"
	"slices"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// Inventory holds what a master has reported about the state that its HBase version keeps outside the quorum. The views
// show it in place of znodes. Its rows are sorted by name and have no Origin. A nil field was not reported.
type Inventory struct {
	Tables     []*Table        `json:"tables"`
	Namespaces []*Namespace    `json:"namespaces"`
	Switches   map[string]bool `json:"switches"`
	Peers      []*Peer         `json:"peers"`
	Queues     []*Queue        `json:"queues"`
}

// SetInventory replaces the inventory of a cluster, and logs the differences as events. It does nothing for an unknown
// cluster. The caller must not change the inventory afterwards.
func (w Writer) SetInventory(parent string, now Inventory) {
	m := w.model
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.clusters[parent]
	if c == nil {
		return
	}
	before := c.history.inventory
	c.history.inventory, c.public = now, nil
	c.queues.invalidateAll() // their peers may have changed
	events := now.changes(before)
	for i := range events {
		events[i].Cluster, events[i].Time, events[i].Late = parent, m.now(), true
		events[i].protected = m.secrecy(parent).Answers
	}
	m.log.append(events)
}

// changes returns the differences in the parts that both inventories have.
func (now Inventory) changes(before Inventory) (events []Event) {
	differ := func(states func(Inventory) map[string]string, kind func(old string) EventKind) {
		old, current := states(before), states(now)
		if old == nil || current == nil {
			return
		}
		both := maps.Clone(old)
		maps.Copy(both, current)
		for _, name := range slices.Sorted(maps.Keys(both)) {
			if old[name] != current[name] {
				events = append(events, Event{Kind: kind(old[name]), Name: name, Old: old[name], New: current[name]})
			}
		}
	}
	differ(Inventory.tableStates, func(string) EventKind { return TableState })
	differ(Inventory.switchStates, func(string) EventKind { return SwitchFlip })
	return events
}

func (now Inventory) tableStates() map[string]string {
	if now.Tables == nil {
		return nil
	}
	states := make(map[string]string, len(now.Tables))
	for _, t := range now.Tables {
		states[t.Name] = t.State.String()
	}
	return states
}

func (now Inventory) switchStates() map[string]string {
	if now.Switches == nil {
		return nil
	}
	states := map[string]string{}
	for name, on := range now.Switches {
		states[name] = map[bool]string{true: "on", false: "off"}[on]
	}
	return states
}

// reportedKeeping returns the Keeping for a view that has that many rows from the inventory. noun says what they are.
func (c *cluster) reportedKeeping(rows int, noun string) Keeping {
	k := Keeping{Availability: Kept, Reason: "reported by the master", Reported: true}
	if rows == 0 {
		k.Availability, k.Reason = Absent, "no "+noun
	}
	master, p := c.nodes["master"], c.history.probes
	if master == nil || p == nil || p.Master == nil || p.Master.Epoch != master.origin.Czxid ||
		p.Master.Readiness.State != MasterReady {
		k.Reason += "; this may be out of date, because no master has answered since"
	}
	return k
}

// viewOf returns a view of the reported rows or, if they are nil, of the znodes.
func viewOf[R any](znodes *rowCache[R], reported []*R, noun string, o Observed) *View[R] {
	if reported == nil {
		return znodes.view(o)
	}
	return &View[R]{Observed: o, Rows: reported, Keeping: znodes.cluster.reportedKeeping(len(reported), noun)}
}

func (c *cluster) namespaceRows(o Observed) *View[Namespace] {
	return viewOf(c.namespaces, c.history.inventory.Namespaces, "namespaces", o)
}

// queueRows adds the queues that were left behind in the quorum to those that were reported.
func (c *cluster) queueRows(o Observed) *View[Queue] {
	reported := c.history.inventory.Queues
	if reported != nil {
		reported = append(slices.Clip(reported), c.queues.read()...)
	}
	v := viewOf(c.queues, reported, "queues", o)
	if c.countInventory(c.kinds()).PeersUnknown {
		v.Rows = modifiedCopies(v.Rows, func(q *Queue) { q.Orphan = false })
	}
	return v
}

// peerRows prefers znodes to the inventory, because they are always up to date.
func (c *cluster) peerRows(o Observed) *View[Peer] {
	if c.counts[znodes.KindPeer] > 0 {
		return c.peers.view(o)
	}
	return viewOf(c.peers, c.history.inventory.Peers, "peers", o)
}

func (c *cluster) hasPeer(id string) bool {
	return c.nodes["replication/peers/"+id] != nil || c.hides("replication/peers/"+id) ||
		slices.ContainsFunc(c.history.inventory.Peers, func(p *Peer) bool { return p.ID == id })
}

// countInventory returns n, corrected for the tables, namespaces, queues and peers that HBase may keep outside the
// quorum. It uses the master's inventory if there is one, and otherwise marks those counts as unknown.
func (c *cluster) countInventory(n Counts) Counts {
	inventory := c.history.inventory
	low, _, known := c.releases()
	flavour, _ := c.flavour()
	version3 := known && low.major >= 3 || !known && flavour == FlavourUnknown && c.nodes["hbaseid"] != nil &&
		n.Tables == 0
	settle := func(count *int, kind znodes.Kind, reported bool, rows int, elsewhere bool) (unknown bool) {
		if reported {
			*count = rows
		}
		return (elsewhere || c.hides(viewRoots[kind]...)) && !reported
	}
	n.TablesUnknown = settle(&n.Tables, znodes.KindTable, inventory.Tables != nil, len(inventory.Tables), version3)
	n.NamespacesUnknown = settle(&n.Namespaces, znodes.KindNamespace,
		inventory.Namespaces != nil, len(inventory.Namespaces), version3)
	n.QueuesUnknown = settle(&n.Queues, znodes.KindQueue,
		inventory.Queues != nil, n.Queues+len(inventory.Queues), version3)
	for _, q := range inventory.Queues {
		n.QueueWALs += q.Size()
	}
	n.BackupMastersUnknown = c.hides(viewRoots[znodes.KindBackupMaster]...)
	if n.Peers == 0 {
		inFiles := version3 || known && !low.before(release{2, 6}) || !known && n.Queues > 0
		n.PeersUnknown = settle(&n.Peers, znodes.KindPeer, inventory.Peers != nil, len(inventory.Peers), inFiles)
	}
	return n
}
