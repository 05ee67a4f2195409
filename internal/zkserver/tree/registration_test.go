package tree_test

import (
	"errors"
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/internal/zkserver/tree"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestOffices checks that Registrations lists each creation and deletion once, and omits znodes that exist only
// within the batch.
func TestOffices(t *testing.T) {
	const path znode.Path = "/master"
	master := createMode(path, znode.ModeEphemeral)
	resign := tree.Delete{Path: path, Version: -1}
	multi := func(ops ...tree.Op) tree.Op { return tree.Multi{Ops: ops} }
	for name, test := range map[string]struct {
		before []tree.Op
		batch  []tree.Op
		want   []int // the request that created each znode; 0 for an older znode that is deleted
	}{
		"given":                     {nil, []tree.Op{master}, []int{1}},
		"taken":                     {[]tree.Op{master}, []tree.Op{resign}, []int{0}},
		"by the end of a session":   {[]tree.Op{master}, []tree.Op{tree.CloseSession{ID: session}}, []int{0}},
		"handed over":               {[]tree.Op{master}, []tree.Op{resign, master}, []int{0, 2}},
		"handed over in a multi":    {[]tree.Op{master}, []tree.Op{multi(resign, master)}, []int{0, 1}},
		"given and taken":           {nil, []tree.Op{master, resign}, nil},
		"given and taken in one":    {nil, []tree.Op{multi(master, resign)}, nil},
		"given, taken and given":    {nil, []tree.Op{master, resign, master}, []int{3}},
		"all that in a multi":       {nil, []tree.Op{multi(master, resign, master)}, []int{1}},
		"that and taken again":      {nil, []tree.Op{multi(master, resign, master), resign}, nil},
		"handed over and taken":     {[]tree.Op{master}, []tree.Op{resign, master, resign}, []int{0}},
		"refused":                   {[]tree.Op{master}, []tree.Op{master, multi(resign, create("/none/x"))}, nil},
		"what holds no office":      {nil, []tree.Op{create(path), createMode("/x", znode.ModeEphemeral)}, nil},
		"that of a region server":   {[]tree.Op{create("/rs")}, []tree.Op{createMode("/rs/host", znode.ModeEphemeral)}, []int{1}},
		"data does not change that": {[]tree.Op{master}, []tree.Op{tree.SetData{Path: path, Version: -1}}, nil},
	} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.do(test.before...)
			last := w.tree.Zxid()
			b, _ := w.planned(test.batch...)
			var got []int
			for _, o := range b.Registrations() {
				got = append(got, int(max(o.Czxid-last, 0)))
				if gone := o.Czxid <= last; gone != (o.Node == nil) || !gone && (o.Node.Czxid != o.Czxid || o.Node.Owner != znode.Owner(session)) {
					t.Errorf("%+v, of %+v", o, o.Node)
				}
			}
			if !reflect.DeepEqual(got, test.want) {
				t.Errorf("%v, want %v", got, test.want)
			}
		})
	}
}

// The number of registrations in a batch is limited, because each needs its own key.
func TestRegistrationsPerBatchAreLimited(t *testing.T) {
	w := newWorld(t)
	w.do(create("/rs"), createMode("/rs/a", znode.ModeEphemeral), createMode("/rs/b", znode.ModeEphemeral))
	b := tree.NewBatch(w.view(), w.next(), tree.Limits{Bytes: plenty.Bytes, Registrations: 1})
	end := w.request(tree.CloseSession{ID: session})
	if result := w.add(b, end)[0]; !errors.Is(result.Err, tree.ErrTooLarge) {
		t.Errorf("two at once: %v", result.Err)
	}
	one := internal(tree.DeleteEphemerals{End: tree.CloseSession{ID: session}, Most: 1})
	one.Epoch = 1
	if result := w.add(b, one)[0]; result.Err != nil {
		t.Errorf("one: %v", result.Err)
	}
	if _, ok := b.Add(one); ok {
		t.Error("another one fits")
	}
	if result := w.add(b, by(other, w.request(create("/x"))))[0]; result.Err != nil {
		t.Errorf("what is none: %v", result.Err)
	}
}
