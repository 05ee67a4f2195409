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
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/doctor"
	"github.com/hquorum/hquorum/lookout"
)

// recent is how many anomalies are on the screen.
const recent = 5

func statusCommand(e environment) *cobra.Command {
	return e.apiCommand(&cobra.Command{
		Use: "status", Short: "The quorum and its clusters on one screen",
		Long: `The quorum and its clusters on one screen: the active master, problems, and which servers left
last and why. Without --cluster it shows all clusters.`,
		Example: `  hquorum status
  hquorum status --zk zk1:2181,zk2:2181,zk3:2181
  hquorum status --zk zk1:2281 --zk-cacert ca.pem --zk-cert me.pem --zk-key me.key
  hquorum status --admin http://127.0.0.1:8080 -o json
  watch -c hquorum status`,
	}, &options{}, func(ctx context.Context, j *job, _ []string) error {
		o, err := j.overview(ctx)
		if err != nil {
			return err
		}
		return printResult(j, o, showOverview)
	})
}

// overview asks for what status shows.
func (j *job) overview(ctx context.Context) (*api.Status, error) {
	if j.cluster != "" {
		if _, err := j.chosen(ctx); err != nil {
			return nil, err
		}
	}
	all, err := askExamined(ctx, j, "/status", func(all *api.Status) bool {
		unseen := func(c api.ClusterStatus) bool {
			return c.Examined.IsZero() && (j.cluster == "" || c.Cluster.Parent == j.cluster)
		}
		return all.State.Phase == lookout.Gone || !slices.ContainsFunc(all.Clusters, unseen)
	})
	if errors.Is(err, errNotFound) {
		return nil, fmt.Errorf("%s is an hquorum of an earlier version: ask it with the command of that version", j.whom)
	}
	if err == nil && j.cluster != "" {
		all.Clusters = slices.DeleteFunc(all.Clusters, func(c api.ClusterStatus) bool { return c.Cluster.Parent != j.cluster })
	}
	return all, err
}

// ask decodes the answer to a question into v.
func ask[T any](ctx context.Context, j *job, path string, query url.Values, v *T) error {
	body, err := j.get(ctx, path, query)
	if err != nil {
		return err
	}
	answer, err := decode[T](j.apiClient, body)
	if err == nil {
		*v = *answer
	}
	return err
}

func showOverview(p *page, o *api.Status) {
	showQuorum(p, o)
	for _, c := range o.Clusters {
		p.line("")
		showCluster(p, &c, o.State.Phase == lookout.Gone)
	}
	if len(o.Clusters) == 0 && o.State.Phase == lookout.Watching {
		p.line("")
		p.note("No HBase here yet: %s", appears)
	}
}

func showQuorum(p *page, o *api.Status) {
	state := cell{"watched", green}
	if o.State.Phase != lookout.Watching {
		state = cell{string(o.State.Phase) + " for " + p.lasted(o.State.Since), red}
		if o.State.Problem != "" {
			state.text += ": " + o.State.Problem
		}
	}
	about := "quorum"
	if o.About != nil {
		about = strings.TrimSpace(o.About.Kind + " " + o.About.Version)
		if len(o.About.Servers) > 0 {
			about += " at " + strings.Join(o.About.Servers, ",")
		}
	}
	seen := ""
	if o.State.Observed != nil {
		seen = ", zxid " + zxid(o.State.Observed.Zxid)
	}
	p.line("%s  %s, %s%s", p.label("quorum"), Clean(about), p.paint(state), seen)
	if o.About != nil && o.About.Copy != nil {
		p.line("%s  %s", p.label("copy"), p.paint(copied(o.About.Copy)))
	}
	if o.About != nil && len(o.About.Former) > 0 {
		p.line("%s  %s", p.label("zookeeper"), p.paint(cell{"runs again at " + strings.Join(o.About.Former, ",") + ": stop it, its clients see old data", red}))
	}
}

// copied says whose tree it is that the quorum shows.
func copied(c *hbasemodel.Copy) cell {
	of := "of the ZooKeeper at " + strings.Join(c.Of, ",")
	switch {
	case len(c.Of) == 0:
		return cell{"going back to a ZooKeeper: no client is served", amber}
	case !c.Connected:
		return cell{of + ", which sends nothing", red}
	case c.BehindMs > 1000:
		return cell{fmt.Sprintf("%s, %s and %s behind", of, millis(c.BehindMs), count(c.Waiting, "change")), amber}
	}
	return cell{fmt.Sprintf("%s, up to date; %s compared", of, count(c.Compared, "digest")), green}
}

// label is the name of a line on the screen.
func (p *page) label(name string) string { return p.paint(cell{fmt.Sprintf("%-9s", name), faint}) }

func showCluster(p *page, o *api.ClusterStatus, gone bool) {
	c := o.Cluster
	up := cell{"down: its region servers stop", red}
	switch {
	case c.Up:
		up = cell{"up for " + p.lasted(c.UpSince), green}
	case !c.HasHBase():
		up = cell{"no HBase master has been here yet", plain}
	}
	var versions []string
	for _, v := range slices.Sorted(maps.Keys(c.Versions)) {
		versions = append(versions, fmt.Sprintf("%s (%d)", v, c.Versions[v]))
	}
	runs := ""
	if c.HasHBase() || len(versions) > 0 {
		runs = ", HBase " + Clean(strings.Join(append(versions, string(c.Flavour)), " "))
	}
	p.line("%s  %s, %s%s", p.label("cluster"), p.paint(cell{Clean(c.Parent), bold}), p.paint(up), runs)
	showMaster(p, o)
	n := c.Counts
	servers := cell{count(n.RegionServers, "region server"), plain}
	if n.RegionServers == 0 && c.Up {
		servers.hue = red
	}
	p.line("%s  %s (%d draining), %s, %s, %s, %s with %s", p.label("has"), p.paint(servers), n.Draining,
		count(n.Tables, "table"), count(n.Namespaces, "namespace"), count(n.Peers, "peer"), count(n.Queues, "queue"), count(n.QueueWALs, "WAL"))
	for _, m := range o.Meta {
		state := cell{m.State.String(), plain}
		if state.text != "OPEN" {
			state.hue = amber
		}
		if !m.ServerLives {
			state = cell{state.text + ", but that server is not up", red}
		}
		if m.Origin.Problem != "" {
			state = cell{m.Origin.Problem, red}
		}
		label := "meta"
		if m.Replica != 0 {
			label = "replica " + strconv.Itoa(m.Replica)
		}
		p.line("%s  %s %s, %s", p.label(label), Clean(serverName(m.Server, m.Origin)), p.paint(state), p.ago(m.Since))
	}
	if gone && len(o.Anomalies) == 0 {
		p.line("%s  there were no problems when it was last seen", p.label("doctor"))
	} else {
		showTroubles(p, o.Anomalies)
	}
	for i, d := range o.Dead {
		label, why := "", cell{string(d.Cause) + ": " + d.Explanation, causeCell(d.Cause).hue}
		if i == 0 {
			label = "left"
		}
		if d.Explanation == "" || strings.HasPrefix(d.Explanation, string(d.Cause)) {
			why.text = cmp.Or(d.Explanation, string(d.Cause))
		}
		p.line("%s  %s %s %s, %s", p.label(label), p.when(d.Left), d.Role, Clean(cmp.Or(d.Server.String(), d.Path)), p.paint(cell{Clean(why.text), why.hue}))
	}
}

// takeover says how long nobody was in office, and for how long nobody did the work.
func takeover(t *hbasemodel.Term) string {
	text := "took over in " + millis(t.TakeoverMs)
	if t.UnheardMs > 0 {
		text += ", " + millis(t.UnheardMs) + " after the last sign of life of the master before"
	}
	return text
}

func showMaster(p *page, o *api.ClusterStatus) {
	switch m := o.Active; {
	case m == nil:
		p.line("%s  %s", p.label("master"), p.paint(cell{"none", red}))
	default:
		took := ""
		if o.Term != nil && o.Term.TakeoverMs > 0 {
			took = ", " + takeover(o.Term)
		}
		problem := ""
		if m.Origin.Problem != "" {
			problem = " " + p.paint(cell{Clean(m.Origin.Problem), red})
		}
		p.line("%s  %s active for %s, epoch %s%s%s", p.label("master"), p.paint(cell{Clean(serverName(m.Server, m.Origin)), bold}), p.lasted(m.Since), zxid(m.Epoch), took, problem)
	}
	var names []string
	for _, b := range o.Backups {
		names = append(names, serverName(b.Server, b.Origin))
	}
	if len(names) == 0 {
		names = []string{"none"}
	}
	p.line("%s  %s", p.label("backups"), Clean(strings.Join(names, " ")))
}

// showTroubles counts the anomalies and names the worst.
func showTroubles(p *page, all []doctor.Anomaly) {
	if len(all) == 0 {
		p.line("%s  %s", p.label("doctor"), p.paint(cell{"no problems found", green}))
		return
	}
	number := map[doctor.Severity]int{}
	for _, a := range all {
		number[a.Severity]++
	}
	var tally []string
	for _, s := range []doctor.Severity{doctor.Critical, doctor.Warning, doctor.Info} {
		if number[s] > 0 {
			text := fmt.Sprintf("%d %s", number[s], s)
			if s == doctor.Warning {
				text = count(number[s], "warning")
			}
			tally = append(tally, p.paint(cell{text, severity(s).hue}))
		}
	}
	p.line("%s  %s; hquorum doctor says more", p.label("doctor"), strings.Join(tally, ", "))
	worst := all[:min(recent, len(all))]
	// There is little time to act on a silent server, so other problems do not hide it.
	silent := slices.DeleteFunc(slices.Clone(all[len(worst):]), func(a doctor.Anomaly) bool { return a.Rule != "R6" })
	for _, a := range slices.Concat(worst, silent[:min(recent, len(silent))]) {
		p.line("%s  %s %s %s", p.label(""), p.paint(severity(a.Severity)), a.Rule, Clean(a.Message))
	}
}

func count(n int, of string) string {
	if n == 1 {
		return "1 " + of
	}
	return fmt.Sprintf("%d %ss", n, of)
}
