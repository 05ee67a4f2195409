package schema_test

import (
	"bytes"
	"encoding/hex"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"sync"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/protobuf/encoding/protowire"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/schema"
)

func TestTables(t *testing.T) {
	db := startEtcd(t).Client
	clock := time.UnixMilli(1_700_000_000_000)
	s := open(t, db, func(o *schema.Options) { o.Now = func() time.Time { return clock } })
	term := takeOffice(t, db, "/office")
	ctx := t.Context()

	_, err := s.Table(ctx, name("orders"))
	is(t, err, schema.ErrNoTable)
	_, err = s.History(ctx, name("orders"))
	is(t, err, schema.ErrNoTable)
	_, err = s.Modify(ctx, term, table(name("orders"), "1"))
	is(t, err, schema.ErrNoTable)
	is(t, s.Delete(ctx, term, name("orders"), 1), schema.ErrNoTable)
	is(t, s.Delete(ctx, term, name("orders"), 0), schema.ErrNoTable)

	made := must[schema.Table](t)(s.Create(ctx, term, table(payload.TableName{Qualifier: "orders"}, "1")))
	if made.Name() != name("orders") || made.Version == 0 || made.Epoch != term.epoch || !made.Created.Equal(clock) || !made.Changed.Equal(clock) || made.State != payload.TableEnabled {
		t.Errorf("made %+v", made)
	}
	if got := must[schema.Table](t)(s.Table(ctx, payload.TableName{Qualifier: "orders"})); !reflect.DeepEqual(got, made) {
		t.Errorf("read %+v, made %+v", got, made)
	}
	_, err = s.Create(ctx, term, table(name("orders"), "1"))
	is(t, err, schema.ErrExists)
	_, err = s.Create(ctx, term, table(name("bad/name"), "1"))
	is(t, err, schema.ErrInvalid)
	_, err = s.Create(ctx, term, table(name("bad"), "0"))
	is(t, err, schema.ErrInvalid)

	created := clock
	clock = clock.Add(time.Hour)
	next := table(name("orders"), "5")
	next.Version = made.Version
	changed := must[schema.Table](t)(s.Modify(ctx, term, next))
	if changed.Version <= made.Version || versions(changed) != "5" || !changed.Created.Equal(created) || !changed.Changed.Equal(clock) {
		t.Errorf("changed %+v", changed)
	}
	_, err = s.Modify(ctx, term, next)
	is(t, err, schema.ErrChanged)
	is(t, s.Delete(ctx, term, name("orders"), made.Version), schema.ErrChanged)
	bad := changed
	bad.Schema.Families = nil
	_, err = s.Modify(ctx, term, bad)
	is(t, err, schema.ErrInvalid)

	disabled := must[schema.Table](t)(s.SetState(ctx, term, name("orders"), changed.Version, payload.TableDisabled))
	if disabled.State != payload.TableDisabled || versions(disabled) != "5" {
		t.Errorf("disabled %+v", disabled)
	}
	if got := must[[]schema.Table](t)(s.History(ctx, name("orders"))); !reflect.DeepEqual(got, []schema.Table{disabled, changed, made}) {
		t.Errorf("history %+v", got)
	}
	if err := s.Delete(ctx, term, name("orders"), disabled.Version); err != nil {
		t.Fatal(err)
	}
	_, err = s.Table(ctx, name("orders"))
	is(t, err, schema.ErrNoTable)
	left := must[*clientv3.GetResponse](t)(db.Get(ctx, "/hquorum/", clientv3.WithPrefix()))
	if left.Count != 0 {
		t.Errorf("left %v", left.Kvs)
	}
}

// TestHistoryIsBounded: the last versions are kept, and no more, also after the
// bound was lowered.
func TestHistoryIsBounded(t *testing.T) {
	db := startEtcd(t).Client
	term := takeOffice(t, db, "/office")
	ctx := t.Context()
	keeping := func(n int) *schema.Store { return open(t, db, func(o *schema.Options) { o.Versions = n }) }
	at := must[schema.Table](t)(keeping(5).Create(ctx, term, table(name("t"), "1")))
	change := func(s *schema.Store, to int) {
		t.Helper()
		next := table(name("t"), fmt.Sprint(to))
		next.Version = at.Version
		at = must[schema.Table](t)(s.Modify(ctx, term, next))
	}
	kept := func() (all []string) {
		t.Helper()
		for _, v := range must[[]schema.Table](t)(keeping(1).History(ctx, name("t"))) {
			all = append(all, versions(v))
		}
		return all
	}
	for to := 2; to <= 9; to++ {
		change(keeping(5), to)
	}
	for _, c := range []struct {
		keep, to int
		want     string
	}{
		{5, 10, "[10 9 8 7 6 5]"},
		{2, 11, "[11 10 9]"},
		{3, 12, "[12 11 10 9]"},
		{1, 13, "[13 12]"},
		{-1, 14, "[14]"},
		{-1, 15, "[15]"},
		{0, 16, "[16 15]"},
	} {
		change(keeping(c.keep), c.to)
		if got := fmt.Sprint(kept()); got != c.want {
			t.Errorf("keeping %d: %s, want %s", c.keep, got, c.want)
		}
	}
}

func TestNamespaces(t *testing.T) {
	db := startEtcd(t).Client
	s := open(t, db)
	term := takeOffice(t, db, "/office")
	ctx := t.Context()

	_, err := s.Create(ctx, term, table(in("shop", "orders"), "1"))
	is(t, err, schema.ErrNoNamespace)
	_, err = s.Namespace(ctx, "shop")
	is(t, err, schema.ErrNoNamespace)
	is(t, s.DeleteNamespace(ctx, term, "shop"), schema.ErrNoNamespace)
	for _, own := range []string{"default", "hbase"} {
		_, err = s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: own})
		is(t, err, schema.ErrExists)
		is(t, s.DeleteNamespace(ctx, term, own), schema.ErrInvalid)
		if n := must[schema.Namespace](t)(s.Namespace(ctx, own)); n.Name() != own {
			t.Errorf("%+v", n)
		}
	}
	_, err = s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "a-b"})
	is(t, err, schema.ErrInvalid)

	shop := must[schema.Namespace](t)(s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "shop"}))
	must[schema.Namespace](t)(s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "shop2"}))
	_, err = s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "shop"})
	is(t, err, schema.ErrExists)
	if got := must[schema.Namespace](t)(s.Namespace(ctx, "shop")); !reflect.DeepEqual(got, shop) {
		t.Errorf("read %+v, made %+v", got, shop)
	}
	must[schema.Table](t)(s.Create(ctx, term, table(in("shop2", "orders"), "1")))
	orders := must[schema.Table](t)(s.Create(ctx, term, table(in("shop", "orders"), "1")))
	must[schema.Table](t)(s.Create(ctx, term, table(in("hbase", "acl"), "1")))

	next := shop
	next.Descriptor.Configuration = []hbaserpc.Pair{{Name: "hbase.namespace.quota.maxtables", Value: "3"}}
	modified := must[schema.Namespace](t)(s.ModifyNamespace(ctx, term, next))
	if modified.Version <= shop.Version || !modified.Created.Equal(shop.Created) || len(modified.Descriptor.Configuration) != 1 {
		t.Errorf("modified %+v", modified)
	}
	_, err = s.ModifyNamespace(ctx, term, next)
	is(t, err, schema.ErrChanged)
	_, err = s.ModifyNamespace(ctx, term, schema.Namespace{Descriptor: hbaserpc.Namespace{Name: "none"}, Version: 3})
	is(t, err, schema.ErrNoNamespace)

	err = s.DeleteNamespace(ctx, term, "shop")
	is(t, err, schema.ErrNotEmpty)
	if err == nil || !strings.HasSuffix(err.Error(), ": 1") {
		t.Errorf("%v does not say how many", err)
	}
	if err := errors.Join(s.Delete(ctx, term, in("shop", "orders"), orders.Version), s.DeleteNamespace(ctx, term, "shop")); err != nil {
		t.Error(err)
	}
	var names []string
	for _, n := range must[[]schema.Namespace](t)(s.Namespaces(ctx)) {
		names = append(names, n.Name())
	}
	var tables []string
	for _, one := range must[[]schema.Table](t)(s.Tables(ctx)) {
		tables = append(tables, one.Name().String())
	}
	if got := fmt.Sprint(names, tables); got != "[default hbase shop2] [hbase:acl shop2:orders]" {
		t.Error(got)
	}
}

// TestClustersApart: clusters on one etcd do not see one another, wherever their
// parents are.
func TestClustersApart(t *testing.T) {
	db := startEtcd(t).Client
	term := takeOffice(t, db, "/office")
	parents := []string{"/", "/a", "/a/b", "/a:b", "/a/default:b", "/default"}
	for _, p := range parents {
		s := open(t, db, func(o *schema.Options) { o.Parent = p })
		must[schema.Namespace](t)(s.CreateNamespace(t.Context(), term, hbaserpc.Namespace{Name: "b"}))
		one := table(name("t"), "1")
		one.Schema.Attributes = []hbaserpc.Pair{{Name: "OF", Value: p}}
		one = must[schema.Table](t)(s.Create(t.Context(), term, one))
		must[schema.Table](t)(s.Modify(t.Context(), term, one))
	}
	for _, p := range parents {
		s := open(t, db, func(o *schema.Options) { o.Parent = p })
		c := must[schema.Catalog](t)(s.Catalog(t.Context()))
		if len(c.Tables) != 1 || c.Tables[0].Schema.Attributes[0].Value != p || len(c.Namespaces) != 3 || len(c.Damaged) != 0 {
			t.Errorf("%s: %+v", p, c)
		}
		if h := must[[]schema.Table](t)(s.History(t.Context(), name("t"))); len(h) != 2 {
			t.Errorf("%s: %+v", p, h)
		}
		if err := s.DeleteNamespace(t.Context(), term, "b"); err != nil {
			t.Errorf("%s: %v", p, err)
		}
	}
}

// TestFence: nothing is changed out of office, and that is what is said of it, also
// where it would fail for another reason.
func TestFence(t *testing.T) {
	db := startEtcd(t).Client
	s := open(t, db)
	ctx := t.Context()
	before, after := takeOffice(t, db, "/before"), takeOffice(t, db, "/after")
	made := must[schema.Table](t)(s.Create(ctx, before, table(name("t"), "1")))
	must[schema.Namespace](t)(s.CreateNamespace(ctx, before, hbaserpc.Namespace{Name: "n"}))
	before.leave(t)
	was := must[schema.Catalog](t)(s.Catalog(ctx))

	changes := func(term schema.Term) map[string]error {
		errs := map[string]error{}
		_, errs["create"] = s.Create(ctx, term, table(name("u"), "1"))
		_, errs["create again"] = s.Create(ctx, term, table(name("t"), "1"))
		_, errs["create nowhere"] = s.Create(ctx, term, table(in("none", "t"), "1"))
		_, errs["modify"] = s.Modify(ctx, term, made)
		_, errs["set state"] = s.SetState(ctx, term, name("t"), made.Version, payload.TableDisabled)
		errs["delete"] = s.Delete(ctx, term, name("t"), made.Version)
		errs["delete another"] = s.Delete(ctx, term, name("t"), made.Version+1)
		_, errs["create namespace"] = s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "m"})
		errs["delete namespace"] = s.DeleteNamespace(ctx, term, "n")
		return errs
	}
	for what, err := range changes(before) {
		if !errors.Is(err, schema.ErrFenced) || errors.Is(err, schema.ErrUnknown) {
			t.Errorf("%s out of office: %v", what, err)
		}
	}
	lost := errors.New("no fence for us")
	for what, err := range changes(&office{db: db, key: "/after", epoch: after.epoch, err: lost}) {
		if !errors.Is(err, lost) {
			t.Errorf("%s with a broken fence: %v", what, err)
		}
	}
	for what, err := range changes(unfenced{}) {
		if err == nil {
			t.Errorf("%s without a fence", what)
		}
	}
	if is := must[schema.Catalog](t)(s.Catalog(ctx)); !reflect.DeepEqual(is.Tables, was.Tables) || !reflect.DeepEqual(is.Namespaces, was.Namespaces) {
		t.Errorf("changed: %+v", is)
	}
	must[schema.Table](t)(s.Modify(ctx, after, made))
}

// TestRaces: of many who change the same version, one does.
func TestRaces(t *testing.T) {
	db := startEtcd(t).Client
	s := open(t, db)
	term := takeOffice(t, db, "/office")
	ctx := t.Context()
	const many = 8
	race := func(what string, f func(i int) error, beaten ...error) {
		t.Helper()
		errs := make([]error, many)
		var group sync.WaitGroup
		for i := range many {
			group.Go(func() { errs[i] = f(i) })
		}
		group.Wait()
		won := 0
	each:
		for _, err := range errs {
			if err == nil {
				won++
				continue
			}
			for _, b := range beaten {
				if errors.Is(err, b) {
					continue each
				}
			}
			t.Errorf("%s: %v", what, err)
		}
		if won != 1 {
			t.Errorf("%s: %d won", what, won)
		}
	}
	race("create", func(int) error {
		_, err := s.Create(ctx, term, table(name("t"), "1"))
		return err
	}, schema.ErrExists)
	at := must[schema.Table](t)(s.Table(ctx, name("t")))
	race("modify", func(i int) error {
		next := table(name("t"), fmt.Sprint(i+2))
		next.Version = at.Version
		_, err := s.Modify(ctx, term, next)
		return err
	}, schema.ErrChanged)
	if h := must[[]schema.Table](t)(s.History(ctx, name("t"))); len(h) != 2 || !reflect.DeepEqual(h[1], at) {
		t.Errorf("history %+v", h)
	}
	at = must[schema.Table](t)(s.Table(ctx, name("t")))
	race("delete or modify", func(i int) error {
		if i%2 == 0 {
			return s.Delete(ctx, term, name("t"), at.Version)
		}
		_, err := s.Modify(ctx, term, at)
		return err
	}, schema.ErrChanged, schema.ErrNoTable)

	// A table is not made in a namespace that goes.
	for range 20 {
		must[schema.Namespace](t)(s.CreateNamespace(ctx, term, hbaserpc.Namespace{Name: "n"}))
		var made, dropped error
		var group sync.WaitGroup
		group.Go(func() { _, made = s.Create(ctx, term, table(in("n", "t"), "1")) })
		group.Go(func() { dropped = s.DeleteNamespace(ctx, term, "n") })
		group.Wait()
		switch {
		case made == nil && errors.Is(dropped, schema.ErrNotEmpty):
			one := must[schema.Table](t)(s.Table(ctx, in("n", "t")))
			if err := errors.Join(s.Delete(ctx, term, one.Name(), one.Version), s.DeleteNamespace(ctx, term, "n")); err != nil {
				t.Fatal(err)
			}
		case dropped == nil && errors.Is(made, schema.ErrNoNamespace):
		default:
			t.Fatalf("made: %v, dropped: %v", made, dropped)
		}
	}
}

// TestBytes: what is stored stays readable. The descriptor is as HBase would store
// it; fields of later versions, of HBase's and of ours, are kept.
func TestBytes(t *testing.T) {
	db := startEtcd(t).Client
	s := open(t, db, func(o *schema.Options) { o.Now = func() time.Time { return time.UnixMilli(1_700_000_000_000) } })
	takeOffice(t, db, "/office")
	fenced := &fixed{epoch: 0x1000, key: "/office"}
	ctx := t.Context()
	one := table(name("t"), "3")
	one.State = payload.TableDisabled
	must[schema.Table](t)(s.Create(ctx, fenced, one))
	const key = "/hquorum/t/hbase//default:t"
	descriptor := hexBytes(t, "0a0c0a0764656661756c74120174"+"1a120a0166120d0a0856455253494f4e53120133")
	got := must[*clientv3.GetResponse](t)(db.Get(ctx, key)).Kvs[0].Value
	want := append(hexBytes(t, "28cee6ab910e"), 0x0a, byte(len(descriptor))) // the checksum comes first
	want = append(append(want, descriptor...), hexBytes(t, "1001"+"188020"+"2080d095ffbc31"+"2880d095ffbc31")...)
	if !bytes.Equal(got, want) {
		t.Errorf("%x, want %x", got, want)
	}

	// A flipped bit is noticed: here VERSIONS would be 7 instead of 3.
	must[*clientv3.PutResponse](t)(db.Put(ctx, key, strings.Replace(string(got), "\x013\x10", "\x017\x10", 1)))
	if flipped, err := s.Table(ctx, name("t")); !errors.Is(err, schema.ErrDamaged) {
		t.Errorf("Table after a flip = %+v, %v; want ErrDamaged", flipped, err)
	}

	// A later hquorum and a later HBase have added fields.
	later := protowire.AppendBytes(protowire.AppendTag(nil, 9, protowire.BytesType), []byte("later"))
	newer := protowire.AppendBytes([]byte{0x0a}, append(bytes.Clone(descriptor), later...))
	newer = append(append(newer, hexBytes(t, "1001188020")...), later...)
	put := must[*clientv3.PutResponse](t)(db.Put(ctx, key, string(newer)))
	read := must[schema.Table](t)(s.Table(ctx, name("t")))
	if read.Version != put.Header.Revision || !bytes.Equal(read.Schema.Unknown, later) {
		t.Errorf("read %+v", read)
	}
	must[schema.Table](t)(s.SetState(ctx, fenced, name("t"), read.Version, payload.TableEnabled))
	got = must[*clientv3.GetResponse](t)(db.Get(ctx, key)).Kvs[0].Value
	if n := bytes.Count(got, later); n != 2 {
		t.Errorf("%d of 2 unknown fields are left in %x", n, got)
	}
}

// fixed is a term whose epoch is not that of its key.
type fixed struct {
	epoch int64
	key   string
}

func (f *fixed) Epoch() int64 { return f.epoch }
func (f *fixed) Fence() ([]clientv3.Cmp, error) {
	return []clientv3.Cmp{clientv3.Compare(clientv3.CreateRevision(f.key), ">", 0)}, nil
}

func hexBytes(t *testing.T, s string) []byte {
	t.Helper()
	b, err := hex.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// TestDamaged: what cannot be read harms nothing else, and can be replaced by
// nobody but who drops it.
func TestDamaged(t *testing.T) {
	db := startEtcd(t).Client
	s := open(t, db)
	term := takeOffice(t, db, "/office")
	ctx := t.Context()
	must[schema.Table](t)(s.Create(ctx, term, table(name("good"), "1")))
	other := must[*clientv3.GetResponse](t)(db.Get(ctx, "/hquorum/t/hbase//default:good")).Kvs[0].Value
	for key, value := range map[string]string{
		"default:short": "\x0a\x7f", "default:empty": "", "default:strange": "\x0a\x03abc", "default:other": string(other), "ns": "\xff",
	} {
		put := must[*clientv3.PutResponse](t)(db.Put(ctx, "/hquorum/t/hbase//"+key, value))
		if key == "ns" {
			_, err := s.Namespace(ctx, "ns")
			is(t, err, schema.ErrDamaged)
			continue
		}
		n := name(strings.TrimPrefix(key, "default:"))
		_, err := s.Table(ctx, n)
		is(t, err, schema.ErrDamaged)
		_, err = s.SetState(ctx, term, n, put.Header.Revision, payload.TableDisabled)
		is(t, err, schema.ErrDamaged)
		_, err = s.Create(ctx, term, table(n, "1"))
		is(t, err, schema.ErrExists)
	}
	c := must[schema.Catalog](t)(s.Catalog(ctx))
	if len(c.Tables) != 1 || len(c.Damaged) != 5 {
		t.Errorf("%+v", c)
	}
	for _, err := range c.Damaged {
		is(t, err, schema.ErrDamaged)
	}
	shortKey := must[*clientv3.GetResponse](t)(db.Get(ctx, "/hquorum/t/hbase//default:short")).Kvs[0]
	if err := s.Delete(ctx, term, name("short"), shortKey.ModRevision); err != nil {
		t.Error(err)
	}
}

func TestOptions(t *testing.T) {
	for _, o := range []schema.Options{{}, {Etcd: &clientv3.Client{}, Timeout: -1}, {Etcd: &clientv3.Client{}, Parent: "/a//b"}, {Etcd: &clientv3.Client{}, Prefix: "/hquorum"}} {
		_, err := schema.New(o)
		is(t, err, schema.ErrOptions)
	}
}
