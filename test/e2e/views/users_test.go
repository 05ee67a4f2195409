package views

import (
	"encoding/json"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// command runs a program that must end well, and gives what it prints.
func (s *scene) command(name string, args ...string) string {
	s.t.Helper()
	var said strings.Builder
	cmd := exec.CommandContext(s.t.Context(), name, args...)
	cmd.Stderr = &said
	out, err := cmd.Output()
	if err != nil {
		s.t.Fatalf("%s %q: %v: %s", filepath.Base(name), args, err, &said)
	}
	return string(out)
}

// example runs examples/hbase with no table, and with the one that it made.
func (s *scene) example() {
	binary := filepath.Join(s.t.TempDir(), "example")
	s.command("go", "build", "-o", binary, "github.com/hquorum/hquorum/examples/hbase")
	for _, created := range []bool{true, false} {
		out := s.command(binary, "-quorum", peer.ConnectString(s.quorum))
		s.t.Log("\n" + out)
		at, err := s.java.Locate(s.t.Context(), "myTable2", "15")
		s.must(err)
		for _, want := range []string{`put row "15": cf1:a = "Hello Word"`, `get row "15": cf1:a = "Hello Word"`, "is in region " + at.Encoded + " on " + at.Server + ", which is live"} {
			if !strings.Contains(out, want) {
				s.t.Errorf("it does not say %s", want)
			}
		}
		if strings.Contains(out, "created table myTable2") != created {
			s.t.Errorf("a new table should be %v", created)
		}
	}
	if got, err := s.java.Get(s.t.Context(), "myTable2", "15", "cf1:a"); err != nil || got != "Hello Word" {
		s.t.Errorf("Java reads %q, %v", got, err)
	}
	s.must(s.java.Drop(s.t.Context(), "myTable2"))
}

// users lets the command tell what the Java client does, over the quorum and over the admin port.
func (s *scene) users() {
	h := s.member
	if h == nil {
		return
	}
	theirs, err := s.java.Regions(s.t.Context(), table)
	s.must(err)
	for _, whom := range [][]string{s.presentFlags, {"--admin", h.AdminAddr()}} {
		ask := func(v any, args ...string) string {
			s.t.Helper()
			text := s.command(h.Binary(), append(args, whom...)...)
			if v == nil {
				s.t.Log("hquorum ", strings.Join(args, " "), "\n"+text)
				return text
			}
			s.must(json.Unmarshal([]byte(s.command(h.Binary(), append(append(args, "-o", "json"), whom...)...)), v))
			return text
		}
		for _, row := range rows {
			var one api.Located
			ask(&one, "locate", table, row)
			if java, err := s.java.Locate(s.t.Context(), table, row); err != nil || java != region(one.Region.Location) || one.Region.Problem != "" || one.Region.Source.Host == "" {
				s.t.Errorf("row %q: %+v, Java: %+v %v", row, one, java, err)
			}
		}
		ask(nil, "locate", table, "row00000")
		var all api.Regions
		ask(&all, "locate", table, "--all")
		ours := make([]peer.Region, len(all.Rows))
		for i, at := range all.Rows {
			ours[i] = region(at.Location)
		}
		if len(ours) != len(theirs) || ours[0] != theirs[0] || ours[len(ours)-1] != theirs[len(theirs)-1] {
			s.t.Errorf("%+v, Java: %+v", ours, theirs)
		}
		ask(nil, "locate", table, "--all")

		var schema api.Schema
		ask(&schema, "schema", table)
		if v := schema.Table; v.Name != table || v.State != "ENABLED" || v.RegionReplication != 1 || len(v.Families) != 1 || v.Families[0].Name != "cf" || len(v.Families[0].Attributes) < 10 {
			s.t.Errorf("%+v", v)
		} else {
			for _, a := range v.Families[0].Attributes {
				if !a.Default {
					s.t.Errorf("%+v is no default of HBase", a)
				}
			}
			for _, a := range v.Attributes {
				if !a.Default {
					s.t.Logf("the table's %+v is no default", a)
				}
			}
		}
		var schemas api.Schemas
		ask(&schemas, "schema", "--all")
		if schemas.Total != 1 || len(schemas.Rows) != 1 {
			s.t.Errorf("%+v", schemas)
		}
		ask(nil, "schema", table)
		if text := ask(nil, "schema", table, "-o", "shell"); text != "create 't', {NAME => 'cf'}\n" {
			s.t.Errorf("%q", text)
		}
	}
}
