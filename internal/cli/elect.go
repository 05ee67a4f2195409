package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
)

// Vacant is the exit code of elect status if there is no active master.
const Vacant ExitCode = 2

func electCommand(e environment) *cobra.Command {
	cmd := &cobra.Command{
		Use: "elect", Short: "Become the active master, or see which server is", GroupID: participating,
		Long: `Shows the active master, becomes it, or removes the znode of your own dead process. The active
master is the process that owns the znode <parent>/master. Give a job a parent znode of its own
with --cluster.`,
		Example: `  hquorum elect status
  hquorum elect campaign --cluster /my-job --server $(hostname),1 -- /opt/job`,
		Args: cobra.NoArgs,
	}
	cmd.AddCommand(electStatusCommand(e), campaignCommand(e), resignCommand(e))
	return cmd
}

func electStatusCommand(e environment) *cobra.Command {
	return e.apiCommand(&cobra.Command{
		Use: "status", Short: "Show the active master and the waiting candidates",
		Long: `Shows the active master, its epoch, and the candidates in the order in which they came. Candidates
that wait in etcd take over in this order. Java masters, and candidates that use --zk, compete.
For a cluster that only Go programs use, add --cluster (and start the hquorum server of --admin
with --znode-parent). -o json prints the same as hquorum masters. Servers have their full names,
which hquorum elect resign takes.

Exit code: 0 there is an active master; 2 there is none; 1 an error.`,
		Example: `  hquorum elect status
  hquorum elect status --cluster /app
  hquorum elect status --admin http://127.0.0.1:8080 -o json | jq -r '.active | .server, .epoch'
  until hquorum elect status >/dev/null; do sleep 1; done`,
	}, &options{anyCluster: true}, func(ctx context.Context, j *job, _ []string) error {
		body, err := j.masters(ctx)
		if err != nil {
			return err
		}
		m, err := printAnswer(j, body, showCandidates)
		if err != nil {
			return err
		}
		if m.Active == nil {
			return Vacant
		}
		return nil
	})
}

// masters returns the API's answer about the masters. A cluster of Go programs exists only while it has candidates, so
// a missing cluster counts as one without masters.
func (j *job) masters(ctx context.Context) ([]byte, error) {
	body, err := j.getOfCluster(ctx, "/master", nil)
	if errors.Is(err, errNoCluster) {
		return json.Marshal(api.Masters{State: hbasemodel.State{Phase: monitor.Watching, Since: j.now},
			Backups: []*hbasemodel.Master{}})
	}
	return body, err
}

func showCandidates(p *page, m *api.Masters) {
	t := newTable("", "SERVER", "FOR", "EPOCH", "SESSION", "PROBLEM")
	if a := m.Active; a != nil {
		t.row(cell{"active", green}, cmp.Or(a.Server.String(), a.Origin.Path), p.lasted(a.Since), zxid(a.Epoch), a.Session, broken(a.Origin))
	} else {
		t.row(cell{"active", red}, cell{"none", red})
	}
	waiting := slices.SortedFunc(slices.Values(m.Backups), func(a, b *hbasemodel.Master) int { return cmp.Compare(a.Epoch, b.Epoch) })
	for _, b := range waiting {
		if !b.AlsoActive {
			t.row("waiting", cmp.Or(b.Server.String(), b.Origin.Path), p.lasted(b.Since), "", b.Session, broken(b.Origin))
		}
	}
	p.print(t, "")
	noteHiddenBackups(p, m)
	if m.Terms != nil && m.Active != nil && len(m.Terms.Rows) > 0 {
		if latest := m.Terms.Rows[0]; latest.Epoch == m.Active.Epoch && latest.TakeoverMs > 0 {
			p.note("Last change of master: %s.", takeover(latest))
		}
	}
}
