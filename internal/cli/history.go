package cli

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor/replay"
)

func historyCommand(e environment) *cobra.Command {
	var below, follow bool
	var limit int
	cmd := &cobra.Command{
		Use: "history PATH", Short: "Show who changed a znode, and when",
		Long: `Shows each change of a znode, the latest last: when, by which session, and what it means to HBase.
--admin covers the last week, and also names the client. --zk-data reads the files of a ZooKeeper,
running or stopped, back to its oldest snapshot (autopurge.snapRetainCount in zoo.cfg).

Exit code: 0 the changes are shown, if there are any; 1 the server cannot tell, or an error.`,
		Example: `  hquorum history /hbase/master --admin http://127.0.0.1:8080
  hquorum history /hbase/rs -R --follow --admin http://127.0.0.1:8080   # until Ctrl-C
  hquorum history /hbase/rs -R --zk-data /var/lib/zookeeper --since "yesterday 22:00" --at 03:30
  hquorum history / -R --zk-data copy/ -o json | jq -r '.rows[] | select(.kind == "deleted") | .path'`,
		Args: cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.BoolVarP(&below, "recursive", "R", false, "also show the znodes below it")
	flags.IntVar(&limit, "limit", 1000, "maximum number of changes to show; the latest are kept")
	flags.BoolVarP(&follow, "follow", "f", false, "show new changes as they happen; needs --admin")
	o := &options{needsHistory: true, sinceDefault: "a day before"}
	return e.apiCommand(cmd, o, func(ctx context.Context, j *job, args []string) error {
		query := url.Values{"path": {args[0]}, "below": {strconv.FormatBool(below)}, "limit": {strconv.Itoa(limit)}}
		if err := j.addSince(query); err != nil {
			return err
		}
		if !follow {
			defer j.showReadProgress()()
			return printResource(ctx, j, "/history", query, func(p *page, h *api.History) {
				showHistory(p, h)
				if h.Below > 0 {
					p.note("Not shown: %s below it. -R lists them.", count(h.Below, "change"))
				}
			})
		}
		if j.admin == "" || j.files.at != "" {
			return errors.New("--follow waits for new changes: it needs --admin, and no --at")
		}
		return j.followHistory(ctx, query)
	})
}

// showReadProgress prints a progress message every few seconds while files are read. Call end to stop it.
func (j *job) showReadProgress() (end func()) {
	if !j.files.Given() {
		return func() {}
	}
	return everyTwoSeconds(func() { j.logf("reading %s", j.files.dir) })
}

// historyPollInterval is the time between two requests for new changes.
const historyPollInterval = 3 * time.Second

// followHistory prints changes as they happen, until ctx ends.
func (j *job) followHistory(ctx context.Context, query url.Values) error {
	for last := int64(0); ctx.Err() == nil; _ = timeouts.Sleep(ctx, historyPollInterval) {
		var h struct {
			apitypes.Completeness
			Rows []json.RawMessage `json:"rows"`
		}
		if err := getJSON(ctx, j, "/history", query, &h); err != nil {
			return err
		}
		if !h.Told {
			return errors.New(h.Reason)
		}
		printed := last
		for _, raw := range h.Rows {
			c, err := decode[apitypes.Change](j.apiClient, raw)
			if err != nil {
				return err
			}
			if c.Zxid <= printed {
				continue
			}
			if j.output == asTable {
				j.line("%s  %-7s  %s  %s  %s", j.clock(c.Time), c.Kind, Clean(c.Path), Clean(c.By()), Clean(c.Meaning()))
			} else if err := j.output.line(j.w, raw); err != nil {
				return err
			}
			last = c.Zxid
			query.Set("since", c.Time.Format(time.RFC3339Nano))
		}
		if j.page.err != nil {
			return j.page.err
		}
	}
	return nil
}

func diffCommand(e environment) *cobra.Command {
	var from string
	cmd := &cobra.Command{
		Use: "diff --from TIME", Short: "Show what changed between two moments",
		Long: `Compares two moments: servers, masters, tables, peers, and everything else that HBase keeps. It
does not show what appeared and vanished in between: use hquorum events or hquorum history for
that.

It needs --admin, an hquorum server that keeps a history, or --zk-data, the files of a ZooKeeper,
running or stopped.

Exit code: 0 the differences are shown, if there are any; 1 the server cannot tell, or an error.`,
		Example: `  hquorum diff --from 03:00 --to 03:30 --zk-data /var/lib/zookeeper
  hquorum diff --from "1d ago" --zk-data copy/ -o json | jq -r '.rows[].kind'`,
	}
	cmd.Flags().StringVar(&from, "from", "", "the earlier moment, written like --to")
	o := &options{needsHistory: true, atFlag: "to"}
	return e.apiCommand(cmd, o, func(ctx context.Context, j *job, _ []string) error {
		if from == "" {
			return errors.New("--from is required: the time to compare with, such as --from 03:00")
		}
		then, err := j.timeOf("from", from)
		if err != nil {
			return err
		}
		defer j.showReadProgress()()
		query := url.Values{"from": {then}, "cluster": {j.cluster}}
		return printResource(ctx, j, "/diff", query, func(p *page, d *api.Difference) {
			p.missing(d.Completeness)
			t := newTable("TIME", "CHANGE", "CLUSTER", "BY", "WHAT").withMinor("BY")
			for _, h := range d.Rows {
				text, look := describeEvent(&h.Event)
				t.row(p.clock(h.Time), cell{string(h.Kind), look}, h.Cluster, h.By, text)
			}
			if d.Hidden > 0 {
				p.printOr(t, "no public difference")
			} else {
				p.printOr(t, "no difference")
			}
			if d.Cut {
				p.note("the list has reached its limit, so differences may be missing")
			}
		})
	})
}

func showHistory(p *page, h *api.History) {
	p.missing(h.Completeness)
	t := newTable("TIME", "CHANGE", "ZNODE", "BY", "WHAT").withMinor("BY")
	for _, c := range h.Rows {
		kind := cell{text: string(c.Kind)}
		if c.Kind == hbasemodel.ZnodeDeleted {
			kind.hue = red
		}
		t.row(p.clock(c.Time), kind, c.Path, c.By(), c.Meaning())
	}
	empty := "no changes"
	if h.Hidden > 0 {
		empty = "no public changes"
	} else if h.Absent {
		empty = "no such znode, now or in the history"
	}
	p.printOr(t, empty)
	if h.Cut {
		p.note("There are earlier changes: raise --limit to see them.")
	}
	since := replay.Format(h.Since.In(p.zone))
	if len(h.Outages) == 0 {
		p.note("All changes are known since %s.", since)
		return
	}
	p.note("Changes are known since %s. Some may be missing:", since)
	for _, o := range h.Outages {
		p.note("  %s: %s", replay.Format(o.From.In(p.zone)), o.Note())
	}
}
