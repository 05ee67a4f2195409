package tree_test

import (
	"bytes"
	"errors"
	"fmt"
	"reflect"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// registrations returns the czxid of each znode of an active master or a region server.
func (m *model) registrations() map[znode.Path]znode.Zxid {
	all := map[znode.Path]znode.Zxid{}
	for p, n := range m.nodes {
		if n.owner != 0 && strings.HasSuffix(p, "/master") {
			all[znode.Path(p)] = n.czxid
		}
	}
	return all
}

// diff compares a model with a tree.
func (m *model) diff(v *replica.View) error {
	if m.limited {
		znodes, bytes := m.usage()
		m.nodes["/zookeeper/quota/b/zookeeper_stats"].data = fmt.Appendf(nil, "count=%d,bytes=%d", znodes, bytes)
	}
	if n := v.NodeCount() - 1; n != len(m.nodes) { // the root counts twice
		return fmt.Errorf("%d znodes, want %d", n, len(m.nodes))
	}
	for p, want := range m.nodes {
		if err := m.diffNode(p, want, v.Node(znode.Path(p))); err != nil {
			return fmt.Errorf("%s: %w", p, err)
		}
	}
	if v.SessionCount() != len(m.sessions) {
		return fmt.Errorf("%d sessions, want %d", v.SessionCount(), len(m.sessions))
	}
	for id, want := range m.sessions {
		if have := v.Session(id); have == nil || *have != want {
			return fmt.Errorf("session %x: %+v, want %+v", id, have, want)
		}
	}
	if got := notes(v); !reflect.DeepEqual(got, m.notes) {
		return fmt.Errorf("notes\n%v, want\n%v", got, m.notes)
	}
	if v.Zxid() != m.zxid {
		return fmt.Errorf("the last zxid is %d, want %d", v.Zxid(), m.zxid)
	}
	return nil
}

func (m *model) diffNode(p string, want *modelNode, have *tree.Node) error {
	if have == nil {
		return errors.New("missing")
	}
	if got, want := have.Stat(), m.stat(p); got != want {
		return fmt.Errorf("%+v, want %+v", got, want)
	}
	if !bytes.Equal(have.Data, want.data) || (have.Data == nil) != (want.data == nil) {
		return fmt.Errorf("data %q, want %q", have.Data, want.data)
	}
	if !slices.Equal(have.ACL, want.acl) {
		return fmt.Errorf("ACL %v, want %v", have.ACL, want.acl)
	}
	if have.Creates != want.creates {
		return fmt.Errorf("%d creates, want %d", have.Creates, want.creates)
	}
	if got := have.Owner.Kind() == znode.Container; got != want.container {
		return fmt.Errorf("container %v, want %v", got, want.container)
	}
	if ttl := want.ttl; (have.Owner.Kind() == znode.TTL) != (ttl != 0) || ttl != 0 && have.Owner.TTL() != ttl {
		return fmt.Errorf("owner %x, want TTL %d", have.Owner, ttl)
	}
	return nil
}

// notes returns the arrivals and departures in a tree.
func notes(v *replica.View) map[record.Ephemeral]any {
	all := map[record.Ephemeral]any{}
	for s, a := range v.Arrivals() {
		all[s] = *a
	}
	for s, d := range v.Departures() {
		all[s] = *d
	}
	return all
}
