package catalog

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/locate"
)

// quorum is a model with a master, unless its host is empty.
func quorum(master payload.ServerName) *hbasemodel.Model {
	q, m := sourcetest.NewQuorum(time.Now), hbasemodel.New(hbasemodel.Options{Parents: []string{"/hbase"}})
	q.Write("/hbase/hbaseid", payload.ClusterID{ID: "x"}, 0)
	q.Write("/hbase/table/ns1:old", payload.Table{State: payload.TableDisabled}, 0)
	if master.Host != "" {
		q.Write("/hbase/master", payload.Master{Server: master}, 7)
	}
	q.Tell(m)
	return m
}

func open(t *testing.T, o Options) *Catalog {
	o.RPC = hbaserpc.NewClient(hbaserpc.Options{})
	t.Cleanup(o.RPC.Close)
	return New(o)
}

var stock = payload.ServerName{Host: "rs1", Port: 16020, StartCode: 1}

func TestTable(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(stock, stock)
	c := open(t, Options{Model: quorum(h.Master)})
	v, err := c.Table(t.Context(), fakehbase.Orders)
	if err != nil {
		t.Fatal(err)
	}
	if v.Name != "orders" || v.State != "ENABLED" || v.RegionReplication != 2 || len(v.Families) != 2 {
		t.Errorf("%+v", v)
	}
	if c := v.Coprocessors; len(c) != 1 || c[0].Class != "org.example.Audit" || c[0].Priority != "1001" || c[0].Arguments != "level=2" || c[0].Path != "" {
		t.Errorf("%+v", c)
	}
	for _, a := range v.Families[0].Attributes {
		if a.Default != (a.Name == "BLOOMFILTER") {
			t.Errorf("%+v", a)
		}
	}
	if set := Set(v.Families[1].Attributes); len(set) != 0 || len(v.Families[1].Attributes) != 2 {
		t.Errorf("%+v", v.Families[1])
	}
	var shell strings.Builder
	if err := v.Shell(&shell); err != nil {
		t.Fatal(err)
	}
	const want = `create 'orders', {NAME => 'd', COMPRESSION => 'SNAPPY', TTL => '604800', VERSIONS => '3'}, {NAME => 'm'}, ` +
		`{REGION_REPLICATION => 2, MAX_FILESIZE => '1073741824', METADATA => {'coprocessor$1' => '|org.example.Audit|1001|level=2', 'team\'s' => 'shop'}, ` +
		`CONFIGURATION => {'hbase.hstore.blockingStoreFiles' => '20'}}` + "\n"
	if shell.String() != want {
		t.Errorf("got  %swant %s", shell.String(), want)
	}
	if v, err := c.Table(t.Context(), fakehbase.Old); err != nil || v.State != "DISABLED" {
		t.Errorf("%+v %v", v, err)
	}
	if _, err := c.Table(t.Context(), payload.TableName{Qualifier: "nope"}); !errors.Is(err, locate.ErrNoTable) {
		t.Error(err)
	}
}

func TestTablesByPages(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(stock, stock)
	c := open(t, Options{Model: quorum(h.Master)})
	for _, row := range []struct {
		want  Some
		names string
		total int
		next  string
	}{
		{Some{}, "ns1:old orders", 2, ""},
		{Some{Limit: 1}, "ns1:old", 2, "ns1:old"},
		{Some{Limit: 1, After: "ns1:old"}, "orders", 2, ""},
		{Some{Prefix: "o"}, "orders", 1, ""},
		{Some{After: "z"}, "", 2, ""},
	} {
		page, err := c.Tables(t.Context(), row.want)
		if err != nil {
			t.Fatal(err)
		}
		var names []string
		for _, v := range page.Rows {
			names = append(names, v.Name)
		}
		if strings.Join(names, " ") != row.names || page.Total != row.total || page.Next != row.next {
			t.Errorf("%+v: %q, %d, next %q", row.want, names, page.Total, page.Next)
		}
	}
}

// TestMastersThatCannotBeAsked: each is named, without a wait where none is needed.
func TestMastersThatCannotBeAsked(t *testing.T) {
	away := errors.New("127.0.0.1:2181 refuses")
	silent := fakehbase.Listener(t, false)
	broken := quorum(payload.ServerName{})
	broken.Put(hbasemodel.Znode{Path: "/hbase/master", Data: []byte{0xff}})
	for name, row := range map[string]struct {
		o    Options
		is   error
		says string
	}{
		"quorum away": {Options{Model: quorum(stock), Away: func() error { return away }}, locate.ErrQuorum, "127.0.0.1:2181 refuses"},
		"no master":   {Options{Model: quorum(payload.ServerName{})}, ErrNoMaster, "the quorum has no /hbase/master"},
		"no cluster":  {Options{Model: quorum(stock), Parent: "/other"}, ErrNoMaster, "no HBase under /other"},
		"broken":      {Options{Model: broken}, ErrNoMaster, "/hbase/master"},
		"refused":     {Options{Model: quorum(fakehbase.Listener(t, true))}, ErrMaster, "connection refused"},
		"silent":      {Options{Model: quorum(silent), Timeout: 50 * time.Millisecond}, ErrMaster, silent.String()},
	} {
		_, err := open(t, row.o).Table(t.Context(), fakehbase.Orders)
		if !errors.Is(err, row.is) || !strings.Contains(err.Error(), row.says) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestTextAndQuotes(t *testing.T) {
	v := Of(&hbaserpc.TableSchema{
		Table: payload.TableName{Namespace: "ns", Qualifier: "t"}, Attributes: []hbaserpc.Pair{{Name: "k\x00", Value: "a#{b}\"\xff"}, {Name: "coprocessor$2", Value: "plain"}},
		Families: []hbaserpc.FamilySchema{{Name: "\x01", Attributes: []hbaserpc.Pair{{Name: "VERSIONS", Value: `a\b`}}}},
	})
	var shell strings.Builder
	if err := v.Shell(&shell); err != nil {
		t.Fatal(err)
	}
	const want = `create 'ns:t', {NAME => "\x01", VERSIONS => 'a\\b'}, {METADATA => {'coprocessor$1' => 'plain', "k\x00" => "a\#{b}\"\xFF"}}` + "\n"
	if shell.String() != want {
		t.Errorf("got  %swant %s", shell.String(), want)
	}
}
