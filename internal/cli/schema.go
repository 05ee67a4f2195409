package cli

import (
	"context"
	"errors"
	"fmt"
	"net/url"
	"strings"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// asShell prints what HBase's own shell reads; of schema alone.
const asShell Format = "shell"

func schemaCommand(e environment) *cobra.Command {
	var all, defaults bool
	cmd := &cobra.Command{
		Use: "schema [TABLE]", Short: "Show the column families of a table",
		Long: `Shows a table's state, its column families, and the attributes that differ from HBase's defaults,
as the active master has them. --defaults shows all attributes. -o shell prints the command that
creates the same table in HBase's shell. --all shows all tables except HBase's own.`,
		Example: `  hquorum schema orders
  hquorum schema ns1:events -o shell
  hquorum schema --all -o json | jq -r '.rows[] | .name + " " + (.families | map(.name) | join(","))'`,
		Args: cobra.MaximumNArgs(1),
	}
	flags := cmd.Flags()
	flags.BoolVar(&all, "all", false, "show all tables except HBase's own")
	flags.BoolVar(&defaults, "defaults", false, "also show attributes that have HBase's default")
	o := &options{hbase: &HBaseCredentials{}, formats: []string{string(asShell)}}
	cmd.ValidArgsFunction = e.completeTables(o)
	defer func() { flags.Lookup("hbase-counters").Hidden = true }()
	defer func() { flags.Lookup("hbase-checks").Hidden = true }() // it calls the master in any case
	return e.apiCommand(cmd, o, func(ctx context.Context, j *job, args []string) error {
		switch {
		case all && len(args) == 1:
			return errors.New("--all is for all tables: leave the name out")
		case all:
			return schemaOfAll(ctx, j, defaults)
		case len(args) == 0:
			return errors.New("which table? Name it, or add --all")
		}
		return schemaOf(ctx, j, args[0], defaults)
	})
}

func schemaOf(ctx context.Context, j *job, table string, defaults bool) error {
	body, err := j.getClusterResource(ctx, "/schema/"+url.PathEscape(table), nil)
	if err != nil {
		return err
	}
	if j.output == asShell {
		v, err := decode[api.Schema](j.apiClient, body)
		if err != nil {
			return err
		}
		return v.Table.Shell(j.w)
	}
	_, err = printResponse(j, body, func(p *page, v *api.Schema) { showTable(p, v.Table, defaults) })
	return err
}

// schemaOfAll asks page by page, and prints one answer.
func schemaOfAll(ctx context.Context, j *job, defaults bool) error {
	cluster, err := j.selectedCluster(ctx)
	if err != nil {
		return err
	}
	path := clusterPath(cluster, "/schema")
	all, err := allPages(ctx, j, path, "after", url.Values{}, func(all, page *api.Schemas) (next string) {
		next, page.Next = page.Next, ""
		page.Rows = append(all.Rows, page.Rows...)
		*all = *page
		return next
	})
	if err != nil {
		return err
	}
	if j.output == asShell {
		for _, t := range all.Rows {
			if err := t.Shell(j.w); err != nil {
				return err
			}
		}
		return nil
	}
	return printResult(j, all, func(p *page, v *api.Schemas) {
		if len(v.Rows) == 0 {
			p.note("none")
		}
		for i, t := range v.Rows {
			if i > 0 {
				p.line("")
			}
			showTable(p, t, defaults)
		}
	})
}

func showTable(p *page, v *catalog.Table, defaults bool) {
	state := cell{text: v.State}
	if v.State != payload.TableEnabled.String() {
		state.hue = amber
	}
	about := []string{p.paint(cell{Clean(v.Name), bold})}
	if v.State != "" {
		about = append(about, p.paint(state))
	}
	p.line("%s", strings.Join(about, "  "))
	field := func(name, value string) { p.line("  %s  %s", p.paint(cell{name, faint}), Clean(value)) }
	if v.RegionReplication != 1 {
		field("region replication", fmt.Sprint(v.RegionReplication))
	}
	for _, c := range v.Coprocessors {
		field("coprocessor", c.Spec)
	}
	if text := attributes(v.Attributes, v.Configuration, defaults); text != "" {
		field("attributes", text)
	}
	t := newTable("FAMILY", "ATTRIBUTES")
	for _, f := range v.Families {
		text := cell{text: attributes(f.Attributes, f.Configuration, defaults)}
		if text.text == "" {
			text = cell{"defaults", faint}
		}
		t.row(f.Name, text)
	}
	p.print(t, "  ")
}

// attributes are NAME=VALUE, those that were set first.
func attributes(all []catalog.Attribute, configuration []catalog.Setting, defaults bool) string {
	var parts []string
	for _, a := range catalog.Set(all) {
		parts = append(parts, a.Name+"="+a.Value)
	}
	for _, s := range configuration {
		parts = append(parts, s.Name+"="+s.Value)
	}
	if defaults {
		var usual []string
		for _, a := range all {
			if a.Default {
				usual = append(usual, a.Name+"="+a.Value)
			}
		}
		if len(usual) > 0 {
			parts = append(parts, "(default: "+strings.Join(usual, " ")+")")
		}
	}
	return strings.Join(parts, " ")
}
