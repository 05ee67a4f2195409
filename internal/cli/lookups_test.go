package cli

import (
	"context"
	"errors"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	front "github.com/hquorum/hquorum/lookout"
)

// lookups gives the URL of a /v1 over a small quorum, which answers look-ups in the
// servers that change brings up.
func lookups(t *testing.T, change func(*sourcetest.Quorum)) string {
	t.Helper()
	q := small()
	change(q)
	_, l := serve(t, q)
	a := regions.New(regions.Options{Model: l.Model(), Away: l.Away})
	l.UseLocators(a)
	server := httptest.NewServer(api.Handler((*front.Lookout)(l), api.Options{}))
	t.Cleanup(func() {
		server.Close()
		a.Close()
	})
	return server.URL
}

// appoint puts servers in their offices.
func appoint(q *sourcetest.Quorum, meta, master payload.ServerName) {
	q.Write("/hbase/rs/"+meta.String(), payload.RegionServerInfo{}, 0xd1)
	q.Write("/hbase/meta-region-server", payload.MetaRegionServer{Server: meta, State: payload.RegionOpen}, 0)
	q.Write("/hbase/master", payload.Master{Server: master}, 0xd2)
}

func TestLookups(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(named(rs1), named(rs3))
	url := lookups(t, func(q *sourcetest.Quorum) { appoint(q, h.Meta, h.Master) })
	for _, c := range []struct {
		name, args string
		verdict    error
	}{
		{"locate", "locate orders a", nil},
		{"locate-gone", `locate orders h\x00`, Unserved},
		{"locate-closed", "locate ns1:old a", Unserved},
		{"locate-meta", "locate hbase:meta a", nil},
		{"locate-all", "locate orders --all", Unserved},
		{"schema", "schema orders", nil},
		{"schema-defaults", "schema orders --defaults", nil},
		{"schema-all", "schema --all", nil},
		{"schema-shell", "schema --all -o shell", nil},
		{"schema-one-shell", "schema ns1:old -o shell", nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			out, errOut, err := run(t, nil, append(strings.Fields(c.args), "--admin", url)...)
			if !errors.Is(err, c.verdict) || errOut != "" {
				t.Fatalf("%v, %q", err, errOut)
			}
			out = strings.ReplaceAll(out, h.Meta.Address(), "meta.example:16020")
			golden(t, c.name, strings.ReplaceAll(out, h.Meta.String(), "meta.example,16020,1"))
		})
	}
	for args, want := range map[string]string{
		"locate orders a -o json": `"server": "` + rs1 + `"`, `locate orders g\x00 -o yaml`: `start: g\x00`, "locate orders --all -o json": `"cause": "expired"`,
		"schema orders -o yaml": "regionReplication: 2", "schema --all -o json": `"state": "DISABLED"`,
	} {
		out, _, err := run(t, nil, append(strings.Fields(args), "--admin", url)...)
		if err != nil && !errors.Is(err, Unserved) || !strings.Contains(out, want) {
			t.Errorf("%s: %v\n%s", args, err, out)
		}
	}
	for args, want := range map[string]string{
		"locate nope a": "no such table; check: hquorum schema --all", "schema nope": "no such table", `locate orders a\b`: `a backslash itself is \x5C`,
		"locate orders": "add --all; the first row is ''", "locate orders a --all": "leave the row out", "schema": "add --all", "schema orders --all": "leave the name out",
		"locate a,b c": "not the name of a table", "schema a,b": "not the name of a table", "schema orders -o xml": "table, json, yaml, shell", "rs -o shell": "table, json, yaml",
		"locate": "accepts between 1 and 2 arg(s)",
	} {
		out, _, err := run(t, nil, append(strings.Fields(args), "--admin", url)...)
		if err == nil || errors.As(err, new(ExitCode)) || !strings.Contains(err.Error(), want) || out != "" {
			t.Errorf("%s: %v, %q", args, err, out)
		}
	}
}

// TestLookupsThatFail: each says what is unreachable, and what to check.
func TestLookupsThatFail(t *testing.T) {
	h := fakehbase.Start(t)
	h.Stock(named(rs1), named(rs3))
	refused, silent := fakehbase.Listener(t, true), fakehbase.Listener(t, false)
	for name, c := range map[string]struct {
		change func(*sourcetest.Quorum)
		args   string
		want   []string
	}{
		"no meta": {func(q *sourcetest.Quorum) { q.Delete("/hbase/meta-region-server") }, "locate orders a", []string{"the quorum has no /hbase/meta-region-server", "check: is a master active"}},
		"meta dead, its znode remains": {func(q *sourcetest.Quorum) { appoint(q, refused, h.Master) }, "locate orders a",
			[]string{"hbase:meta cannot be read: its server " + refused.Address() + " refuses connections",
				"check: its znode is there but nothing listens"}},
		"meta dead": {func(q *sourcetest.Quorum) { appoint(q, h.Meta, h.Master); q.Delete("/hbase/rs/" + h.Meta.String()) }, "locate orders --all",
			[]string{h.Meta.String() + " is gone", "check: hquorum rs --dead"}},
		"meta silent": {func(q *sourcetest.Quorum) { appoint(q, silent, h.Master) }, "locate orders a",
			[]string{"its server " + silent.Address() + " does not answer",
				"check: its process holds its session but does not answer"}},
		"no master": {func(q *sourcetest.Quorum) { q.Delete("/hbase/master") }, "schema orders",
			[]string{"no master is active", "though 1 wait", "check: start a master"}},
		"master dead": {func(q *sourcetest.Quorum) { appoint(q, h.Meta, refused) }, "schema --all",
			[]string{"the active master cannot be asked: " + refused.Address(), "nothing listens"}},
	} {
		url := lookups(t, c.change)
		out, _, err := run(t, nil, append(strings.Fields(c.args), "--admin", url)...)
		for _, want := range c.want {
			if err == nil || !strings.Contains(err.Error(), want) || out != "" {
				t.Errorf("%s: %v, %q, want %s", name, err, out, want)
			}
		}
	}
}

func TestTablesAreCompleted(t *testing.T) {
	url, _ := serve(t, small())
	root := newTestRoot(nil)
	for _, name := range []string{"locate", "schema"} {
		cmd, _, err := root.Find([]string{name})
		if err != nil {
			t.Fatal(err)
		}
		cmd.SetContext(context.Background())
		if err := cmd.Flags().Set("admin", url); err != nil {
			t.Fatal(err)
		}
		if names, _ := cmd.ValidArgsFunction(cmd, nil, "o"); strings.Join(names, " ") != "orders" {
			t.Errorf("%s: %q", name, names)
		}
		if names, _ := cmd.ValidArgsFunction(cmd, []string{"orders"}, ""); len(names) > 0 {
			t.Errorf("%s orders: %q", name, names)
		}
	}
}
