package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/locate"
)

// Unserved is the exit code of locate if it finds a region that no server serves.
const Unserved ExitCode = 2

// regionsPageSize is how many regions one request asks for.
const regionsPageSize = 10_000

func locateCommand(e environment) *cobra.Command {
	var all bool
	cmd := &cobra.Command{
		Use: "locate TABLE [ROW]", Short: "Find the region of a row, and whether its server is alive",
		Long: `Finds the region of a row and its server, and says whether the server is alive; if not, since when
and why. Like HBase's clients, it asks the quorum for hbase:meta, and hbase:meta for the region.
In ROW, write backslashes and bytes that are not text as \xNN. --all shows all regions.

Exit code: 0 found and served; 1 not found: the message says what to check; 2 found, but a region
is not open, or its server is down or does not answer.`,
		Example: `  hquorum locate orders user42
  hquorum locate ns1:events '\x00\x00\x2A'
  hquorum locate orders --all
  hquorum locate orders user42 -o json | jq -r .region.server`,
		Args: cobra.RangeArgs(1, 2),
	}
	cmd.Flags().BoolVar(&all, "all", false, "show all regions of the table")
	o := &options{hbase: &HBaseCredentials{}}
	cmd.ValidArgsFunction = e.completeTables(o)
	return e.apiCommand(cmd, o, func(ctx context.Context, j *job, args []string) error {
		switch {
		case all && len(args) == 2:
			return errors.New("--all is for the whole table: leave the row out")
		case all:
			return locateAll(ctx, j, args[0])
		case len(args) == 1:
			return fmt.Errorf("which row of %s? Name it, or add --all; the first row is ''", args[0])
		}
		return locateRow(ctx, j, args[0], args[1])
	})
}

func locateRow(ctx context.Context, j *job, table, row string) error {
	body, err := j.getClusterResource(ctx, "/locate", url.Values{"table": {table}, "row": {row}})
	if err != nil {
		return err
	}
	at, err := printResponse(j, body, func(p *page, at *api.Located) { showPlace(p, &at.Region) })
	if err != nil {
		return err
	}
	return exitIfUnserved(at.Region)
}

// exitIfUnserved returns Unserved if one of the regions is not served.
func exitIfUnserved(places ...apitypes.Place) error {
	for _, at := range places {
		if at.Problem != "" {
			return Unserved
		}
	}
	return nil
}

// locateAll fetches all regions of a table page by page, and prints them as one result.
func locateAll(ctx context.Context, j *job, table string) error {
	cluster, err := j.selectedCluster(ctx)
	if err != nil {
		return err
	}
	path := clusterPath(cluster, "/tables/"+url.PathEscape(table)+"/regions")
	query := url.Values{"limit": {strconv.Itoa(regionsPageSize)}}
	all, err := allPages(ctx, j, path, "from", query, func(all, page *api.Regions) (next string) {
		if page.Next != nil {
			next = binary(*page.Next)
		}
		page.Rows, page.Next = append(all.Rows, page.Rows...), nil
		*all = *page
		return next
	})
	if err != nil {
		return err
	}
	if err := printResult(j, all, showPlaces); err != nil {
		return err
	}
	return exitIfUnserved(all.Rows...)
}

func showPlace(p *page, at *apitypes.Place) {
	field := func(name string, c cell) {
		c.text = Clean(c.text)
		p.field(8, name, p.paint(c))
	}
	r := at.Region
	field("region", cell{text: binary(r.Name)})
	field("encoded", cell{text: r.Encoded})
	field("rows", cell{text: rowRange(r)})
	field("server", cell{text: serverText(r.Server), hue: bold})
	field("status", livenessCell(at, p))
	field("state", stateCell(r.State))
	field("source", cell{text: sourceText(p, at)})
	if at.Transition != "" {
		field("impact", cell{"requests to these rows wait: the region is " + at.Transition, amber})
	} else if at.Problem != "" {
		field("impact", cell{"requests to these rows fail", red})
	}
}

func showPlaces(p *page, v *api.Regions) {
	t := newTable("START", "END", "SERVER", "STATUS", "STATE", "ENCODED").withMinor("END", "ENCODED")
	bad, transitions := 0, map[string]int{}
	names := newServerNames(v.Rows, func(at apitypes.Place) payload.ServerName { return at.Server })
	for i := range v.Rows {
		at := &v.Rows[i]
		if at.Transition != "" {
			transitions[at.Transition]++
		} else if at.Problem != "" {
			bad++
		}
		t.row(boundCell(at.Start, "first"), boundCell(at.End, "last"), cmp.Or(names.of(at.Server), "none"),
			livenessCell(at, p), stateCell(at.State), at.Encoded)
	}
	p.printOr(t, "none")
	if len(v.Rows) > 0 {
		note := count(len(v.Rows), "region") + ", according to " + sourceName(v.Rows[0].Source) + "."
		if bad > 0 {
			note += " " + textfmt.Count(bad, "is", "are") + " not served."
		}
		for _, words := range slices.Sorted(maps.Keys(transitions)) {
			note += " " + textfmt.Count(transitions[words], "is", "are") + " " + words + "."
		}
		p.note("%s", note)
	}
}

// sourceName describes where a list of regions comes from. s is the server of hbase:meta, if that was read.
func sourceName(s payload.ServerName) string {
	if s.Host == "" {
		return "the quorum"
	}
	return "hbase:meta on " + s.Address()
}

// binary formats bytes as HBase's tools do (Bytes.toStringBinary).
func binary(b payload.Bytes) string {
	text, _ := b.MarshalText() // never fails
	return string(text)
}

// boundCell returns the cell for the start or end key of a region. An empty key is shown as none, in parentheses.
func boundCell(b payload.Bytes, none string) cell {
	if len(b) == 0 {
		return cell{"(" + none + ")", faint}
	}
	return cell{text: binary(b)}
}

func rowRange(r *locate.Region) string {
	from, to := "(first)", "(last)"
	if len(r.Start) > 0 {
		from = binary(r.Start)
	}
	if len(r.End) > 0 {
		to = "before " + binary(r.End)
	}
	return from + " to " + to
}

func serverText(s payload.ServerName) string {
	if s.Host == "" {
		return "none"
	}
	return s.String()
}

func livenessCell(at *apitypes.Place, p *page) cell {
	switch {
	case at.Server.Host == "":
		return cell{}
	case at.Unanswered != "":
		return cell{"not answering: " + at.Unanswered, red}
	case at.Liveness == locate.Live:
		return cell{"up", green}
	case at.Liveness == locate.Unknown:
		return cell{"unknown: the quorum is unreachable or lists no servers", amber}
	case at.Left == nil:
		return cell{"down", red}
	}
	text := "down"
	if !at.Left.At.IsZero() {
		text += " for " + p.lasted(at.Left.At)
	}
	why := cmp.Or(string(at.Left.Exit), at.Left.Cause.Words(at.Left.Crashed))
	text += ", " + why
	if at.Left.Explanation != "" {
		text += ": " + strings.TrimPrefix(at.Left.Explanation, why+": ")
	}
	return cell{text, red}
}

// stateCell returns the cell for the state of a region. It is empty for HBase 1.x, which keeps no states in hbase:meta.
func stateCell(state string) cell {
	if state != "" && state != payload.RegionOpen.String() {
		return cell{state, amber}
	}
	return cell{text: state}
}

func sourceText(p *page, at *apitypes.Place) string {
	if at.Source.Host == "" {
		return "the quorum"
	}
	text := "hbase:meta on " + at.Source.String()
	if at.Cached {
		text += ", " + p.ago(at.Read)
	}
	return text
}
