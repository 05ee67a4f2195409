package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/monitor/report"
)

// asMarkdown prints a page for a ticket.
const asMarkdown Format = "markdown"

// aroundBefore and aroundAfter are how much time --around shows on each side of a moment.
const aroundBefore, aroundAfter = 10 * time.Minute, 20 * time.Minute

func incidentCommand(e environment) *cobra.Command {
	var around string
	var all bool
	cmd := &cobra.Command{
		Use: "incident", Short: "Show what happened: outages, their causes, and routine work",
		Long: `Sums the period up, and shows a bar of the verdict over time and what is wrong at the end. Then it
lists each outage with its start, length, cause and cure, and then routine work. Events that belong
together, such as a rolling restart, are one line. --all lists every event.

An hquorum server keeps the last week. --zk-data goes back to a ZooKeeper's oldest snapshot.`,
		Example: `  hquorum incident                                # the last hour
  hquorum incident --since "1 week ago"
  hquorum incident --since 03:00 --until 03:40 -o markdown
  hquorum incident --around "yesterday 03:12" --all --zk-data /var/lib/zookeeper
  hquorum incident -o json | jq -r '.rows[] | [.time, .words, .subject] | @tsv'`,
	}
	cmd.Flags().StringVar(&around, "around", "", "show from ten minutes before this moment until twenty minutes after it")
	cmd.Flags().BoolVar(&all, "all", false, "list every event by itself")
	o := &options{needsHistory: true, atFlag: "until", sinceDefault: "an hour before",
		formats: []string{string(asMarkdown)}}
	e.apiCommand(cmd, o, func(ctx context.Context, j *job, _ []string) error {
		query := url.Values{}
		if err := j.addSince(query); err != nil {
			return err
		}
		defer j.showReadProgress()()
		responses, err := j.getFromClusters(ctx, "/incident", query)
		if err != nil {
			return err
		}
		if len(responses) > 1 && j.output != asTable && j.output != asMarkdown {
			return j.printCombined(responses)
		}
		for n, r := range responses {
			if n > 0 {
				j.line("")
			}
			if err := j.printIncident(r.body, all); err != nil {
				return err
			}
		}
		return nil
	})
	cmd.MarkFlagsMutuallyExclusive("around", "since")
	cmd.MarkFlagsMutuallyExclusive("around", "until")
	cmd.PreRunE = func(*cobra.Command, []string) error {
		now := e.now().In(e.zone)
		if around == "" {
			o.files.since, _ = replay.ParseSince(o.since, now, now) // addSince reports a mistake
			return nil
		}
		at, err := replay.ParseSince(around, now, now)
		if err != nil {
			return fmt.Errorf("--around: %w", err)
		}
		o.since = replay.Point{Time: at.Add(-aroundBefore)}.String()
		if end := at.Add(aroundAfter); end.Before(now) {
			o.files.at = replay.Point{Time: end}.String()
		}
		return nil
	}
	return cmd
}

// printIncident prints the API's response about one cluster. all lists every event.
func (j *job) printIncident(body []byte, all bool) error {
	if j.output != asMarkdown {
		_, err := printResponse(j, body, func(p *page, i *api.Incident) {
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
}

var toneHues = map[apitypes.Tone]hue{apitypes.Bad: red, apitypes.Good: green}

func showIncident(p *page, r *report.Report) {
	if r.Overview != "" {
		p.heading(Clean(r.Overview))
	}
	p.line("%s", Clean(r.Title()))
	if bar := r.Bar(); bar != nil {
		var signs strings.Builder
		for _, m := range bar {
			signs.WriteString(p.paint(cell{m.Sign, cmp.Or(levelHues[m.Level], faint)}))
		}
		p.line("%s", signs.String())
		p.line("%s", p.paint(cell{r.Legend(), faint}))
	}
	for _, s := range r.Sections {
		p.line("")
		p.heading(s.Title)
		for _, paragraph := range s.Paragraphs {
			p.paragraph("", cell{paragraph, levelHues[s.Level]})
		}
		for _, item := range s.Items {
			showEntry(p, r.Clock(item.Time)+"  ", item.Entry)
			for _, e := range item.Entries {
				showEntry(p, "  "+r.Clock(e.Time)+"  ", e)
			}
		}
	}
	if r.Hidden > 0 {
		p.note("Not shown: %s outside the outages.", count(r.Hidden, "earlier event"))
	}
	if r.Events > 1 {
		p.note("--all lists all %s.", count(r.Events, "event"))
	}
	for _, remark := range r.Remarks {
		p.line("")
		p.heading(remark.Title)
		for _, text := range remark.Lines {
			p.paragraph("  - ", cell{text, plain})
		}
	}
}

func showEntry(p *page, label string, e apitypes.Entry) {
	look := toneHues[e.Tone]
	if e.Severity != "" {
		look = severity(e.Severity).hue
	}
	p.paragraph(label, cell{e.Text, look})
	for _, detail := range e.Details {
		p.paragraph(strings.Repeat(" ", len(label)+2), cell{detail, plain})
	}
}
