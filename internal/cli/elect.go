package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"slices"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/cli/child"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file has the commands elect status and elect campaign. A campaign waits to become the active master, runs the
// child command for the length of its term, and then resigns. elect resign is in resign.go.

// Vacant is the exit code of elect status if there is no active master.
const Vacant ExitCode = 2

func electCommand(e environment) *cobra.Command {
	cmd := &cobra.Command{
		Use: "elect", Short: "Become the active master, or see which server is",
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
		m, err := printResponse(j, body, showCandidates)
		if err != nil {
			return err
		}
		if m.Active == nil {
			return Vacant
		}
		return nil
	})
}

// masters returns the API's response about the masters. A cluster of Go programs exists only while it has candidates,
// so a missing cluster counts as one without masters.
func (j *job) masters(ctx context.Context) ([]byte, error) {
	body, err := j.getClusterResource(ctx, "/master", nil)
	if errors.Is(err, errNoCluster) {
		return json.Marshal(api.Masters{State: hbasemodel.State{Phase: monitor.Watching, Since: j.now},
			Backups: []*hbasemodel.Master{}})
	}
	return body, err
}

func showCandidates(p *page, m *api.Masters) {
	t := newTable("", "SERVER", "FOR", "EPOCH", "SESSION", "PROBLEM").withMinor("SESSION", "EPOCH")
	if a := m.Active; a != nil {
		t.row(cell{"active", green}, cmp.Or(a.Server.String(), a.Origin.Path), p.lasted(a.Since), zxid(a.Epoch),
			a.Session, problemCell(a.Origin))
	} else {
		t.row(cell{"active", red}, cell{"none", red})
	}
	waiting := slices.SortedFunc(slices.Values(m.Backups), func(a, b *hbasemodel.Master) int {
		return cmp.Compare(a.Epoch, b.Epoch)
	})
	for _, b := range waiting {
		if !b.AlsoActive {
			t.row("waiting", cmp.Or(b.Server.String(), b.Origin.Path), p.lasted(b.Since), "", b.Session,
				problemCell(b.Origin))
		}
	}
	p.print(t, "")
	if m.BackupsHidden {
		p.note(hiddenBackups)
	}
	if m.Terms != nil && m.Active != nil && len(m.Terms.Rows) > 0 {
		if latest := m.Terms.Rows[0]; latest.Epoch == m.Active.Epoch && latest.TakeoverMs > 0 {
			p.note("Last change of master: %s.", takeover(latest))
		}
	}
}

// campaignFlags holds the flags of elect campaign.
type campaignFlags struct {
	server     serverFlag
	infoPort   int32
	stopWithin time.Duration
	wait       bool // wait for the session of an earlier process at the same address to end
}

func campaignCommand(e environment) *cobra.Command {
	var c campaignFlags
	cmd := &cobra.Command{
		Use:   "campaign --server host,port[,startcode] [flags] [-- COMMAND ARG...]",
		Short: "Become the active master, and run a command while you are",
		Long: `Makes this process a candidate for the active master, as a Java master is. It waits as a backup
master, and prints a line when it becomes the active master and when its term ends. Without a
COMMAND it stays the active master until you stop it.

Give a job a parent znode of its own: --cluster /my-job. Without --cluster, the candidate uses
/hbase, but stays out of an HBase of Java servers: it fails if one has run there, or starts later.
To compete with HBase's masters, pass --cluster /hbase. New znodes get the ACL of their parent.

With a COMMAND: hquorum runs it only while this candidate is the active master, with
HQUORUM_EPOCH, HQUORUM_MASTER and HQUORUM_ZNODE in its environment. When it ends, hquorum resigns,
and the next candidate runs its own: a job in three crontabs runs three times, one at a time.
stdout is the command's; hquorum's own lines go to stderr.

How the command is stopped:
  you stop hquorum        SIGTERM, and SIGKILL after --stop-within or at your second signal.
                          Then hquorum resigns
  the quorum is silent    SIGTERM, and SIGKILL before others can take over (--stop-within)
  znode deleted, or       SIGKILL at once, because another master may already be active
  session expired

To stop hquorum, press Ctrl-C, send SIGTERM or close its terminal (unless it runs under nohup).

With --etcd-endpoints, candidates wait in a queue, and this process is itself a server of the
quorum. With --zk they compete, as Java masters do.

Copies of a job never depose each other, whatever their names. In a cluster, a candidate with the
active master's host and port replaces it at once, as HBase's masters do, unless you pass
--wait-for-predecessor.

Nothing fences the command: after a pause it may still write although another master is active.
Send HQUORUM_EPOCH, which only grows, with each write and refuse lower ones, or use Go (Run of
package hquorum).

Exit code: 0 you stopped it, or the command's own; 75 the term ended by itself, run it again; 1 an
error.`,
		Example: `  hquorum elect campaign --cluster /my-job --server $(hostname),1 --zk zk1,zk2 -- /opt/job
  hquorum elect campaign --cluster /my-job --server $(hostname),1 --etcd-endpoints e1:2379,e2:2379
  hquorum elect campaign --cluster /my-job --server $(hostname),1 -o json | jq -r .event`,
		Args: checkChildArgs,
	}
	flags := cmd.Flags()
	flags.Var(&c.server, "server", "this candidate's name: the address where others reach it (default start code: now)")
	flags.Int32Var(&c.infoPort, "info-port", 0, "port of its web UI; 0: none")
	flags.DurationVar(&c.stopWithin, "stop-within", 0,
		"how long the command may take to stop (default: a fifth of the session timeout)")
	flags.BoolVar(&c.wait, "wait-for-predecessor", false,
		"in a cluster, wait for the session of an active master with the same address to end")
	return e.sessionCommand(cmd, &options{longRunning: true}, c.run)
}

// run campaigns until one term has ended, or until ctx ends. If the session ends before the candidate is elected, run
// opens a new one.
func (c *campaignFlags) run(ctx context.Context, j *job, args []string) (err error) {
	j.unblockOutput()
	me, err := c.server.startedAt(j.env.now())
	if err != nil {
		return err
	}
	t, err := j.findTarget(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.close()) }()
	for first := true; ; first = false {
		elected, err := c.inSession(ctx, j, t, me, first, args)
		switch {
		case ctx.Err() != nil && !elected && errors.Is(err, context.Canceled):
			return nil // the user stopped it while it waited
		case elected || !errors.Is(err, election.ErrSession):
			return j.explainHBase(j.explainDenied("campaigning as "+me.String(), err))
		}
		j.logf("the session ended while waiting; starting again with a new one")
	}
}

// inSession campaigns in one session. elected reports whether the candidate became the active master.
func (c *campaignFlags) inSession(
	ctx context.Context, j *job, t *target, me payload.ServerName, first bool, args []string,
) (elected bool, err error) {
	waiting, release := t.whileUsable(ctx) // a term ends by its own deadline
	defer release()
	defer func() {
		if why := context.Cause(waiting); !elected && errors.Is(why, errQuorumUnusable) {
			err = why
		}
	}()
	session, err := j.openSession(waiting, t, first)
	if err != nil {
		return false, err
	}
	defer session.Close()
	stop, err := stopTimeout(c.stopWithin, session.Timeout())
	if err != nil {
		return false, err
	}
	parent, err := j.parentToJoin(waiting, session)
	if err != nil {
		return false, err
	}
	o := election.Options{
		Client: session, Parent: parent, Server: me, InfoPort: c.infoPort, Prefix: j.etcd.Prefix,
		Margin: stop, WaitForPredecessor: c.wait,
	}
	if t.instance != nil {
		o.Etcd = t.instance.Backend.Client
	} else if first {
		j.logf("with --zk there is neither a queue nor a fence: candidates compete, as Java masters do; " +
			"--etcd-endpoints has both")
	}
	candidate, err := election.New(o)
	if err != nil {
		return false, err
	}
	defer candidate.Close()
	if leader, err := candidate.Leader(waiting); err == nil {
		name := "a server whose name cannot be read"
		if leader.Server != (payload.ServerName{}) {
			name = leader.Server.String()
		}
		j.logf("waiting as %s; the active master is %s", me, name)
	}
	term, err := candidate.Campaign(waiting)
	if err != nil {
		return false, err
	}
	return true, serveTerm(ctx, j, candidate, term, stop, electedEvent{
		Event: "elected", Server: me, Epoch: term.Epoch(), Session: hbasemodel.SessionID(session.ID()),
		Znode: string(znode.Path(j.cluster).Child("master")), Queued: t.instance != nil,
	}, args)
}

// electedEvent and lostEvent are printed when a term begins and when it ends.
type electedEvent struct {
	Time    time.Time            `json:"time"`
	Event   string               `json:"event"` // elected
	Server  payload.ServerName   `json:"server"`
	Epoch   int64                `json:"epoch"`
	Session hbasemodel.SessionID `json:"session"`
	Znode   string               `json:"znode"`
	Queued  bool                 `json:"queued"` // candidates wait in a queue in etcd
}

type lostEvent struct {
	Time        time.Time          `json:"time"`
	Event       string             `json:"event"` // lost
	Server      payload.ServerName `json:"server"`
	Epoch       int64              `json:"epoch"`
	Reason      string             `json:"reason"`
	Explanation string             `json:"explanation"`
	Code        *int               `json:"code,omitempty"` // the command's exit code
}

// serveTerm acts as the active master until the term, ctx or the child command ends.
func serveTerm(
	ctx context.Context, j *job, candidate *election.Election, term *election.Term, stop time.Duration, e electedEvent,
	args []string,
) error {
	e.Time = j.env.now()
	err := j.printEvent(e, "%s is the active master, epoch %s, session %s", e.Server, zxid(e.Epoch), e.Session)
	var code *int
	if err == nil {
		code, err = j.holdLease(ctx, child.Lease{
			Lost: term.Lost(), Grace: stop,
			Left: func() time.Duration {
				if !errors.Is(term.Reason(), election.ErrDoubt) {
					return 0 // another master may already be active
				}
				return timeLeft(term.Deadline().Add(stop), stop)
			},
		}, args, []string{"HQUORUM_EPOCH=" + strconv.FormatInt(e.Epoch, 10), "HQUORUM_MASTER=" + e.Server.String(),
			"HQUORUM_ZNODE=" + e.Znode})
	}
	var resignErr error
	if term.Reason() == nil {
		candidate.Close() // it resigns, or leaves the znode to the end of the session
		resignErr = term.Resign(context.WithoutCancel(ctx))
	}
	reason := termEndReason(term.Reason())
	lost := lostEvent{Time: j.env.now(), Event: "lost", Server: e.Server, Epoch: e.Epoch, Reason: reason,
		Explanation: term.Reason().Error(), Code: code}
	if reason == resigned && resignErr != nil {
		lost.Explanation += ", but the znode may remain until the session ends: " + resignErr.Error()
	}
	printed := j.printEvent(lost, "%s is no longer the active master: %s", e.Server, lost.Explanation)
	if errors.Is(term.Reason(), election.ErrHBase) {
		return term.Reason()
	}
	return leaseExitError(cmp.Or(err, printed), reason == resigned, code)
}

const resigned = "resigned"

// termEndReason returns the value of lostEvent.Reason for the error that ended a term.
func termEndReason(err error) string {
	switch {
	case errors.Is(err, election.ErrResigned):
		return resigned
	case errors.Is(err, election.ErrDeposed):
		return "deposed"
	case errors.Is(err, election.ErrDoubt):
		return "in-doubt"
	case errors.Is(err, election.ErrHBase):
		return string(liveness.HBaseStarted)
	}
	return "session-ended"
}
