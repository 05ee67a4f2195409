package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/lookout"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/znode"
)

// Vacant is the exit code of elect status if there is no active master.
const Vacant ExitCode = 2

func electCommand(e environment) *cobra.Command {
	cmd := &cobra.Command{
		Use: "elect", Short: "Become the active master, or see which server is", GroupID: participating,
		Long: `Shows the active master, becomes it, or removes the znode of your own dead process. The active
master is the process that owns the znode <parent>/master. Java masters and these commands compete
for the same znode, so give a job a parent znode of its own with --cluster.`,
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
		return json.Marshal(api.Masters{State: lookout.State{Phase: lookout.Watching, Since: j.now}, Backups: []*hbasemodel.Master{}})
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

func resignCommand(e environment) *cobra.Command {
	var me serverFlag
	cmd := &cobra.Command{
		Use: "resign --server host,port,startcode [flags]", Short: "Remove the master znode of your own dead process",
		Long: `Deletes <parent>/master if it belongs to --server, start code included, so that the next candidate
does not have to wait for the dead process's session to expire. HBase's scripts do the same after
a crash. Do not use it on a live process: it would go on acting as master. Send it SIGTERM
instead.

Exit code: 0 deleted, or there was no master; 1 another server is the active master, or an error.`,
		Example: `  hquorum elect resign --server m1.example,16000,1772359200001
  hquorum elect resign --server m1.example,16000,1772359200001 -o json | jq .deleted`,
	}
	cmd.Flags().Var(&me, "server", "the dead process's name")
	return e.sessionCommand(cmd, &options{}, func(ctx context.Context, j *job, _ []string) error {
		switch {
		case me.Host == "":
			return errors.New("--server host,port,startcode is missing: the name of the dead process")
		case me.StartCode == payload.NoStartCode:
			return fmt.Errorf("--server %s,%d lacks the start code, which tells the dead process from a newer one: hquorum elect status shows it", me.Host, me.Port)
		}
		return clearMaster(ctx, j, me.ServerName)
	})
}

// cleared is the output of elect resign.
type cleared struct {
	Time    time.Time          `json:"time"`
	Server  payload.ServerName `json:"server"`
	Znode   string             `json:"znode"`
	Deleted bool               `json:"deleted"`
	Epoch   int64              `json:"epoch,omitempty"` // of the term
}

// clearMaster deletes the master znode if it belongs to the server me.
func clearMaster(ctx context.Context, j *job, me payload.ServerName) error {
	return j.inSession(ctx, func(ctx context.Context, c *quorum.Session) error {
		done := cleared{Server: me, Znode: string(znode.Path(j.cluster).Child("master"))}
		if err := c.Sync(ctx, done.Znode); err != nil {
			return err
		}
		data, stat, err := c.Get(ctx, done.Znode)
		if err == nil {
			if err := checkMaster(data, me); err != nil {
				return fmt.Errorf("%s: %w: nothing was deleted", done.Znode, err)
			}
			done.Epoch = stat.Czxid
			err = c.Delete(ctx, done.Znode, stat.Version)
			done.Deleted = err == nil
		}
		switch {
		case errors.Is(err, zk.ErrBadVersion):
			return fmt.Errorf("%s was just changed by another client: nothing was deleted", done.Znode)
		case err != nil && !errors.Is(err, zk.ErrNoNode):
			return j.explainDenied("deleting "+done.Znode, err)
		}
		done.Time = j.env.now()
		return printResult(j, &done, func(p *page, done *cleared) {
			if done.Deleted {
				p.line("%s is deleted: %s was the active master, epoch %s", done.Znode, me, zxid(done.Epoch))
			} else {
				p.line("there is no active master: nothing was deleted")
			}
		})
	})
}

// checkMaster returns an error unless data, the content of the master znode, names the server me.
func checkMaster(data []byte, me payload.ServerName) error {
	frame, err := payload.Open(data)
	if err != nil {
		return err
	}
	m, _, err := payload.DecodeMaster(frame.Body)
	if err == nil && m.Server != me {
		err = fmt.Errorf("%s is the active master, not %s", m.Server, me)
	}
	return err
}
