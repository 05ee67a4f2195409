package cli

import (
	"context"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/internal/hbase/report"
	"github.com/hquorum/hquorum/internal/history/past"
	"github.com/hquorum/hquorum/lookout"
)

// asMarkdown prints a page for a ticket.
const asMarkdown Format = "markdown"

// aroundBefore and aroundAfter are how much time --around shows on each side of a moment.
const aroundBefore, aroundAfter = 10 * time.Minute, 20 * time.Minute

func incidentCommand(e environment) *cobra.Command {
	var around string
	var all bool
	cmd := &cobra.Command{
		Use: "incident", Short: "Show on one page what happened last night",
		Long: `Begins with a summary for a ticket: what was lost, what is still down, and for how long there was no
master and no hbase:meta. Then it lists the events in order of time. Events that belong together
are one entry, so that the page fits on two screens. --all lists every event.

An hquorum server keeps the last week. --zk-data goes back to a ZooKeeper's oldest snapshot.`,
		Example: `  hquorum incident                                # the last hour
  hquorum incident --since 03:00 --until 03:40 -o markdown
  hquorum incident --around "yesterday 03:12" --all --zk-data /var/lib/zookeeper
  hquorum incident -o json | jq -r '.rows[] | [.time, .words, .subject] | @tsv'`,
	}
	cmd.Flags().StringVar(&around, "around", "", "show from ten minutes before this moment until twenty minutes after it")
	cmd.Flags().BoolVar(&all, "all", false, "list every event by itself")
	o := &options{historic: true, at: "until", earliest: "an hour before", formats: []string{string(asMarkdown)}}
	e.apiCommand(cmd, o, func(ctx context.Context, j *job, _ []string) error {
		query := url.Values{}
		if err := j.addSince(query); err != nil {
			return err
		}
		defer j.reading()()
		body, err := j.getOfCluster(ctx, "/incident", query)
		if err != nil {
			return err
		}
		if j.output != asMarkdown {
			_, err = printAnswer(j, body, func(p *page, i *api.Incident) {
				showIncident(p, report.New(i.Incident, p.zone, all))
			})
			return err
		}
		i, err := decode[api.Incident](j.apiClient, body)
		if err != nil {
			return err
		}
		_, err = io.WriteString(j.w, report.New(i.Incident, j.zone, all).Markdown())
		return err
	})
	cmd.MarkFlagsMutuallyExclusive("around", "since")
	cmd.MarkFlagsMutuallyExclusive("around", "until")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		if around == "" {
			return nil
		}
		now := e.now().In(e.zone)
		at, err := past.ParseSince(around, now, now)
		if err != nil {
			return fmt.Errorf("--around: %w", err)
		}
		o.since = past.Point{Time: at.Add(-aroundBefore)}.String()
		if end := at.Add(aroundAfter); end.Before(now) {
			o.files.at = past.Point{Time: end}.String()
		}
		return nil
	}
	return cmd
}

var toneHues = map[lookout.Tone]hue{lookout.Bad: red, lookout.Good: green}

func showIncident(p *page, r *report.Report) {
	p.heading(Clean(r.Title()))
	for _, paragraph := range r.Summary {
		p.line("")
		p.paragraph("", cell{r.Local(paragraph), plain})
	}
	p.line("")
	p.heading("Events")
	for _, e := range r.Shown {
		at := r.Clock(e.Time) + "  "
		look := toneHues[e.Tone]
		if e.Severity != "" {
			look = severity(e.Severity).hue
		}
		p.paragraph(at, cell{r.Local(e.Text), look})
		for _, detail := range e.Details {
			p.paragraph(strings.Repeat(" ", len(at)+2), cell{r.Local(detail), faint})
		}
	}
	switch {
	case len(r.Shown) == 0:
		p.line("None.")
	case r.Hidden > 0:
		p.note("Not shown: %s. --all lists every event.", count(r.Hidden, "less important event"))
	case len(r.Shown) < len(r.Rows)+len(r.Members):
		p.note("--all lists all %s.", count(len(r.Rows)+len(r.Members), "event"))
	}
	for _, remark := range r.Remarks {
		p.line("")
		p.heading(remark.Title)
		for _, text := range remark.Lines {
			p.paragraph("  - ", cell{r.Local(text), plain})
		}
	}
}
