package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/monitor/report"
)

const (
	// gateTimeout is the default of --timeout with --wait. gateRequestTimeout limits one request.
	gateTimeout, gateRequestTimeout = 10 * time.Minute, 10 * time.Second
	// gateInterval is the time between two requests.
	gateInterval = time.Second
	// gateMargin is how long a server may still respond after it was asked to stop. In that time, the members also poll
	// each other again.
	gateMargin = 5 * time.Second
)

// gate holds the flags of status --wait, which blocks until HBase is healthy and all servers and members are back.
type gate struct {
	wait    bool
	without []string
}

func (g *gate) register(flags *pflag.FlagSet) {
	flags.BoolVar(&g.wait, "wait", false, "wait until HBase is healthy, and all servers and members are back")
	flags.StringSliceVar(&g.without, "without", nil,
		"with --wait: servers and members that are gone for good, as host, host:port or a member's name")
}

func (g *gate) run(e environment, cmd *cobra.Command, o *options) error {
	switch {
	case !g.wait:
		return errors.New("--without is for --wait")
	case len(o.zk) > 0, len(o.silence) > 0, o.files.Given(), o.files.at != "":
		return errors.New("--wait asks a running hquorum server, which knows who has left: " +
			"run it on a member or with --admin, and without --zk, --zk-data, --at and --silence")
	case !cmd.Flags().Changed("timeout"):
		o.timeout = gateTimeout
	}
	o.needsHistory = true
	given := *o
	return e.command(&cobra.Command{}, o, func(ctx context.Context, j *job, _ []string) error {
		return g.await(ctx, j, func(ctx context.Context) (*api.Status, error) { return refetchStatus(ctx, j, given) })
	}).RunE(cmd, nil)
}

// refetchStatus selects a server again, and fetches the status from it. The server that responded last may be
// restarting.
func refetchStatus(ctx context.Context, j *job, o options) (*api.Status, error) {
	o.timeout = min(o.timeout, gateRequestTimeout)
	if err := o.resolve(j.env); err != nil {
		return nil, err
	}
	if o.admin == "" {
		return nil, errors.New("no hquorum server on this machine answers this user; to ask another, give --admin")
	}
	client, err := o.connect(ctx, j.now, j.errOut)
	if err != nil {
		return nil, err
	}
	defer client.close()
	j.apiClient, j.now = client, j.env.now().In(j.zone)
	attempt := *j
	attempt.options = &o
	return attempt.overview(ctx)
}

// waitResult is the result of status --wait.
type waitResult struct {
	api.Status
	WaitingFor []string `json:"waitingFor"`
}

// await polls until nothing is missing or the timeout has passed, and prints the last status.
func (g *gate) await(ctx context.Context, j *job, poll func(context.Context) (*api.Status, error)) error {
	began, lastLogged := time.Now(), ""
	for {
		elapsed := time.Since(began)
		status, err := poll(ctx)
		if ctx.Err() != nil {
			return ctx.Err()
		}
		var missing []string
		if err != nil {
			missing = []string{"an answer (" + err.Error() + ")"}
		} else {
			missing = g.missing(status, elapsed)
		}
		text := Clean(strings.Join(missing, "; "))
		if text == "" || time.Since(began) >= j.timeout {
			if status != nil {
				err = printResult(j, &waitResult{*status, missing}, func(p *page, w *waitResult) {
					showOverview(p, &w.Status)
				})
			}
			if text == "" {
				return err
			}
			return fmt.Errorf("after %v, still waiting for %s", j.timeout, text)
		}
		if text != lastLogged {
			j.logf("waiting for %s", text)
			lastLogged = text
		}
		if err := timeouts.Sleep(ctx, gateInterval); err != nil {
			return err
		}
	}
}

// missing returns what the gate still waits for. elapsed is how long the gate had waited when it requested s.
func (g *gate) missing(s *api.Status, elapsed time.Duration) []string {
	switch {
	case s.State.Phase != monitor.Watching || s.About == nil:
		return []string{"the quorum (" + cmp.Or(s.State.Problem, "it is starting") + ")"}
	case s.Members == nil || !s.About.KeepsDepartures:
		return []string{"a server that records who has left (hquorum serve, with --keep-departures above 0)"}
	}
	all := []string{}
	for _, name := range slices.Concat(downMembers(&s.Members.Membership), s.AbsentMembers) {
		if !slices.Contains(g.without, name) {
			all = append(all, "member "+name)
		}
	}
	if len(s.Clusters) == 0 {
		all = append(all, "an HBase to start")
	}
	fresh := elapsed - gateMargin - clockLead(s.Members.Members)
	for _, c := range s.Clusters {
		all = append(all, g.missingIn(&c, fresh)...)
	}
	return all
}

// missingIn returns what the gate waits for in a cluster. The servers must have responded less than fresh ago.
func (g *gate) missingIn(c *api.ClusterStatus, fresh time.Duration) (all []string) {
	for _, name := range c.Absent {
		matches := func(gone string) bool { return gone != "" && doctor.SilenceMatches(gone, name) }
		if slices.ContainsFunc(g.without, matches) {
			continue
		}
		if server, err := payload.ParseServerName(name); err == nil {
			name = server.Address()
		}
		all = append(all, name+" to come back")
	}
	switch v, age := c.Verdict, time.Duration(c.ConfirmedAgoMs)*time.Millisecond; {
	case v.State != monitor.Healthy:
		word, _ := report.Word(v, c.Cluster)
		why := v.Headline
		if v.Severity == "" {
			why = v.Unchecked
		}
		all = append(all, fmt.Sprintf("%s to be HEALTHY (%s: %s)", c.Cluster.Parent, strings.ToUpper(word), why))
	case len(all) == 0 && (age == 0 || age > fresh):
		all = append(all, "all servers of "+c.Cluster.Parent+" to answer again")
	}
	return all
}

// downMembers returns the members that are down, including those of an external etcd. A member that has stepped aside
// does not count, because it still votes and may stay aside indefinitely.
func downMembers(m *membership.Membership) (names []string) {
	for _, member := range m.Members {
		if !member.Aside && (!member.Up || member.Problem != "") || member.Role == membership.MemberLearner {
			names = append(names, member.Name)
		}
	}
	for _, e := range m.Etcd {
		if !e.Up && !e.Removed {
			names = append(names, e.Endpoint)
		}
	}
	return names
}

// clockLead returns the largest amount by which a member's clock is ahead. A response that this member has recorded
// seems more recent by that much.
func clockLead(members []membership.Member) (lead time.Duration) {
	for _, m := range members {
		lead = max(lead, time.Duration(m.ClockAheadMs)*time.Millisecond)
	}
	return lead
}
