package cli

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

func quorumCommand(e environment) *cobra.Command {
	return e.apiCommand(&cobra.Command{
		Use: "quorum", Short: "The quorum's own servers: the leader, and which are down since when",
		Long: `Shows each hquorum server with its role, version, lag, disk and clients. Any member knows all of
them, also without a majority. LAG is how long a server's tree takes to show what etcd has, and
FLUSH is how long its disk takes for a write. hquorum member changes the members.`,
		Example: `  hquorum quorum
  hquorum quorum -o json | jq -r '.members[] | select(.up | not) | .name'`,
	}, &options{anyCluster: true, aboutMembers: true}, func(ctx context.Context, j *job, _ []string) error {
		members, err := j.members(ctx)
		if err != nil {
			return err
		}
		if members == nil {
			return errors.New(
				"only a running hquorum knows its members: run this on one of its machines, or use --admin")
		}
		return printResult(j, members, showMemberTable)
	})
}

// members returns the quorum's members, or nil if the source does not know them, as with a ZooKeeper or a past moment.
func (j *job) members(ctx context.Context) (*apitypes.Members, error) {
	members := &apitypes.Members{}
	switch err := getJSON(ctx, j, "/members", nil, members); {
	case errors.Is(err, errNotFound):
		return nil, nil
	case err != nil:
		return nil, err
	}
	return members, nil
}

// quorumFindings returns the findings about the quorum itself, the worst first. A member that cannot start does not
// list the others, but its error response may contain findings.
func (j *job) quorumFindings(ctx context.Context) (findings, silenced []doctor.Anomaly, err error) {
	members, err := j.members(ctx)
	if refused, ok := errors.AsType[*apiError](err); ok && len(refused.findings) > 0 {
		return refused.findings, nil, nil
	}
	if members == nil {
		return nil, nil, err
	}
	return members.Problems, members.Silenced, nil
}

func showMemberTable(p *page, m *apitypes.Members) {
	showMemberLines(p, m)
	p.line("")
	t := newTable("NAME", "ROLE", "STATE", "VERSION", "LAG", "DISK FREE", "FLUSH", "CLIENTS").
		withMinor("FLUSH", "LAG", "VERSION")
	for _, member := range m.Members {
		state := cell{"up", green}
		switch {
		case member.Up:
		case member.Aside:
			state = cell{"slow", amber}
		default:
			state, member.Role = cell{"down", red}, ""
		}
		if !member.Since.IsZero() {
			state.text += " for " + p.lasted(member.Since)
		}
		lag, free, flush, clients := "", "", "", ""
		if member.Settings != nil { // it has reported
			lag, clients = fmt.Sprintf("%.1f ms", member.LagMs), fmt.Sprint(member.Clients)
		}
		if member.DiskFree > 0 {
			free, flush = humanize.IBytes(uint64(member.DiskFree)), fmt.Sprintf("%.1f ms", member.FlushMs)
		}
		t.row(member.Name, member.Role, state, member.Version, lag, free, flush, clients)
	}
	p.print(t, "")
	if len(m.Etcd) > 0 {
		p.line("")
		p.print(etcdTable(m.Etcd), "")
	}
}

func etcdTable(all []membership.EtcdMember) *table {
	t := newTable("ETCD", "ROLE", "STATE", "VERSION", "READ", "DATABASE")
	for _, e := range all {
		state, read, size := cell{"down", red}, "", ""
		if e.Up {
			state, read = cell{"up", green}, fmt.Sprintf("%.1f ms", e.ReadMs)
		}
		if d := e.Database; d.Size > 0 {
			size = humanize.IBytes(uint64(d.Size))
			if d.Quota > 0 && !d.QuotaAssumed {
				size += " of " + humanize.IBytes(uint64(d.Quota))
			}
		}
		t.row(e.Endpoint, e.Role, state, e.Version, read, size)
	}
	return t
}

// showMemberLines prints the quorum's summary and its findings.
func showMemberLines(p *page, m *apitypes.Members) {
	findings := slices.DeleteFunc(slices.Clone(m.Problems), func(a doctor.Anomaly) bool {
		return a.Severity == doctor.Info
	})
	summary := cell{m.Summary, green}
	if len(findings) > 0 {
		summary.hue = severity(findings[0].Severity).hue
	}
	p.labelled("quorum", summary)
	for _, a := range findings[:min(len(findings), maxFindings)] {
		level := severity(a.Severity)
		p.labelled("", cell{level.text + " " + a.Rule + " " + a.Message, level.hue})
	}
	if len(findings) > 0 {
		p.labelled("what to do", cell{text: findings[0].Advice})
	}
}
