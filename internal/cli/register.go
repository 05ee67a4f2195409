package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/cli/child"
	"github.com/hquorum/hquorum/liveness"
)

// registerFlags holds the flags of rs register.
type registerFlags struct {
	server     serverFlag
	infoPort   int32
	version    string
	stopWithin time.Duration
}

func registerCommand(e environment) *cobra.Command {
	var r registerFlags
	cmd := &cobra.Command{
		Use: "register --server host,port[,startcode] [flags] [-- COMMAND ARG...]", Short: "Register as a region server",
		Long: `Registers this process as a region server (znode rs/<server>) until you stop it. It prints a line
when it is registered, and whenever that changes: suspect (the quorum is silent), connected, lost.

Without --cluster, it uses /hbase, but stays out of an HBase of Java servers: it fails if one has
run there, or starts later. To join HBase, whose masters then assign regions to this server, pass
--cluster /hbase. New znodes get the ACL of their parent.

With a COMMAND: hquorum runs it while the registration lasts, with HQUORUM_SERVER and
HQUORUM_ZNODE in its environment. stdout is the command's; hquorum's own lines go to stderr. If
the quorum is silent, the command gets SIGTERM, and SIGKILL before others can take over
(--stop-within). If they may have taken over already, it gets SIGKILL at once. When it ends, the
registration ends too.

To stop hquorum, press Ctrl-C, send SIGTERM or close its terminal (unless it runs under nohup).

Exit code: 0 you stopped it, or the command's own; 75 the registration was lost, run it again for
a new start code; 1 an error.`,
		Example: `  hquorum rs register --cluster /my-db --server $(hostname),16020
  hquorum rs register --cluster /my-db --server $(hostname),16020 -o json -- /opt/server 2>log.json
  hquorum rs register --cluster /my-db --server $(hostname),16020 --etcd-endpoints e1:2379,e2:2379`,
		Args: checkChildArgs,
	}
	flags := cmd.Flags()
	flags.Var(&r.server, "server", "name of this region server: the address where others reach it (default start code: now)")
	flags.Int32Var(&r.infoPort, "info-port", 0, "port of its web UI; 0: none")
	flags.StringVar(&r.version, "version", "", "HBase version to register, such as 2.6.4")
	flags.DurationVar(&r.stopWithin, "stop-within", 0, "how long the command may take to stop (default: a fifth of the session timeout)")
	return e.sessionCommand(cmd, &options{longRunning: true}, r.run)
}

func (r *registerFlags) run(ctx context.Context, j *job, args []string) (err error) {
	defer func() { err = j.explainHBase(err) }()
	j.unblockOutput()
	me, err := r.server.startedAt(j.env.now())
	if err != nil {
		return err
	}
	t, err := j.findTarget(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, t.close()) }()
	session, err := j.openSession(ctx, t, true)
	if err != nil {
		return err
	}
	defer session.Close()
	stop, err := stopTimeout(r.stopWithin, session.Timeout())
	if err != nil {
		return err
	}
	info := payload.RegionServerInfo{InfoPort: r.infoPort}
	if r.version != "" {
		info.Version = &payload.VersionInfo{Version: r.version}
	}
	registering, cancel := context.WithTimeout(ctx, j.timeout)
	defer cancel()
	var server *liveness.Registration
	o := liveness.Options{Server: me, Info: info, Margin: stop}
	if o.Parent, err = j.parentToJoin(registering, session); err == nil {
		server, err = liveness.Register(registering, session, o)
	}
	switch {
	case errors.Is(err, liveness.ErrRegistered):
		return fmt.Errorf("%s is already registered, by another session", me)
	case err != nil:
		return j.explainDenied("registering "+me.String(), j.explainTimeout(ctx, t, err))
	}
	return stayRegistered(ctx, j, server, stop, hbasemodel.SessionID(session.ID()), args)
}

// registrationEvent is printed whenever the state of a registration changes.
type registrationEvent struct {
	Time    time.Time            `json:"time"`
	Event   string               `json:"event"` // registered, or a liveness.Phase
	Server  payload.ServerName   `json:"server"`
	Znode   string               `json:"znode"`
	Session hbasemodel.SessionID `json:"session"`
	// LeftMs is how long the process may still act as a region server if the quorum stays silent.
	LeftMs      int64           `json:"leftMs"`
	Reason      liveness.Reason `json:"reason,omitempty"`
	Explanation string          `json:"explanation,omitempty"`
	Code        *int            `json:"code,omitempty"` // the command's exit code
}

// withdrawTimeout is how long withdrawing a registration may take.
const withdrawTimeout = 5 * time.Second

// stayRegistered keeps the registration until it is lost, or until ctx or the child command ends.
func stayRegistered(ctx context.Context, j *job, r *liveness.Registration, stop time.Duration, session hbasemodel.SessionID, args []string) error {
	event := func(name string, s liveness.State) registrationEvent {
		return registrationEvent{
			Time: j.env.now(), Event: name, Server: r.Server(), Znode: r.Path(), Session: session,
			LeftMs: s.Left().Milliseconds(), Reason: s.Reason, Explanation: s.Explanation,
		}
	}
	err := j.printEvent(event("registered", r.State()), "%s is registered, session %s", r.Server(), session)
	changes := make(chan error, 1)
	go func() { // ends when the registration is lost
		var err error
		for s := range r.Changes() {
			switch s.Phase {
			case liveness.Suspect:
				err = errors.Join(err, j.printEvent(event(string(s.Phase), s), "%s is suspect: the quorum is silent; %v left", r.Server(), s.Left().Round(time.Millisecond)))
			case liveness.Connected:
				err = errors.Join(err, j.printEvent(event(string(s.Phase), s), "%s is connected again", r.Server()))
			}
		}
		changes <- err
	}()
	var code *int
	if err == nil {
		code, err = j.holdLease(ctx, child.Lease{
			Lost: r.Lost(), Grace: stop,
			Left: func() time.Duration {
				if s := r.State(); s.Reason == liveness.InDoubt {
					return timeLeft(s.Deadline, stop)
				}
				return 0 // others may have taken over
			},
		}, args, []string{"HQUORUM_SERVER=" + r.Server().String(), "HQUORUM_ZNODE=" + r.Path()})
	}
	withdraw := func() error {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), withdrawTimeout)
		defer cancel()
		return r.Close(ctx)
	}
	var withdrawErr error // if withdrawing fails, the znode remains until the session ends
	if r.State().Phase != liveness.Lost {
		withdrawErr = withdraw()
	} else {
		defer func() { _ = withdraw() }() // print first, because the quorum may not answer
	}
	err = errors.Join(err, <-changes)
	state := r.State()
	last := event(string(state.Phase), state)
	last.Code = code
	if withdrawErr != nil {
		last.Explanation += ", but the znode may remain until the session ends: " + withdrawErr.Error()
	}
	printed := j.printEvent(last, "%s is no longer registered: %s", r.Server(), last.Explanation)
	if state.Reason == liveness.HBaseStarted {
		return state.Err
	}
	return leaseExitError(cmp.Or(err, printed), state.Reason == liveness.Withdrawn, code)
}
