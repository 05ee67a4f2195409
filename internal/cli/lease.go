package cli

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/cli/child"
	"github.com/hquorum/hquorum/internal/hbase/detect"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/quorum"
)

// This file has the code that elect campaign and rs register share. Both hold a lease that others may take over, and
// can run a child command while they hold it.

// TempFail is the exit code for a lease that was lost rather than released (EX_TEMPFAIL in sysexits.h). The command can
// be run again.
const TempFail ExitCode = 75

// checkChildArgs checks the arguments, which are either empty or a child command after --.
func checkChildArgs(cmd *cobra.Command, args []string) error {
	switch dash := cmd.ArgsLenAtDash(); {
	case dash > 0, dash < 0 && len(args) > 0:
		return fmt.Errorf("%q: put -- before the command to run", args[0])
	case dash == 0 && len(args) == 0:
		return errors.New("there is no command after --")
	case dash == 0:
		// Check now, because the command may not start for days.
		if _, err := exec.LookPath(args[0]); err != nil {
			return fmt.Errorf("cannot run the command: %w", err)
		}
	}
	return nil
}

// unblockOutput makes the command's own output non-blocking, so that a stuck or closed pipe cannot disturb it while it
// holds a lease.
func (j *job) unblockOutput() {
	j.childErr, j.errOut, j.events = j.errOut, nonBlockingWriter(j.errOut), nonBlockingWriter(j.events)
}

// holdLease waits until the lease or ctx ends, and runs the child command in the meantime if there is one. It returns
// the child's exit code, which is 0 if hquorum's own SIGTERM ended it, and nil without a child.
func (j *job) holdLease(ctx context.Context, l child.Lease, args, env []string) (*int, error) {
	if len(args) == 0 {
		select {
		case <-ctx.Done():
		case <-l.Lost:
		}
		return nil, nil
	}
	select {
	case <-l.Lost: // another process may already run its command
		return nil, nil
	default:
	}
	l.Kill = j.kill
	code, end, err := child.Run(ctx, child.Options{Args: args, Env: env, Stdout: j.w, Stderr: j.childErr}, l)
	if err != nil {
		return nil, err
	}
	if end == child.Stopped && code == 128+int(syscall.SIGTERM) {
		code = 0
	}
	return &code, nil
}

// leaseExitError returns the error that sets the exit code. released means that the lease was given up voluntarily, and
// code is the exit code of the child command.
func leaseExitError(err error, released bool, code *int) error {
	switch {
	case err != nil:
		return err
	case !released:
		return TempFail
	case code != nil && *code != 0:
		return ExitCode(*code)
	}
	return nil
}

// stopTimeout returns how long the child command may take to stop, given --stop-within and the session timeout.
func stopTimeout(within, session time.Duration) (time.Duration, error) {
	switch {
	case within == 0:
		return session / 5, nil
	case within < 0:
		return 0, fmt.Errorf("--stop-within %v: must be greater than 0", within)
	case within > session/2:
		return 0, fmt.Errorf("--stop-within %v is more than half of the session timeout, which is %v in this quorum",
			within, session)
	}
	return within, nil
}

// timeLeft returns the time until deadline, minus a tenth of stop that is reserved for killing the child command.
func timeLeft(deadline time.Time, stop time.Duration) time.Duration {
	return max(time.Until(deadline)-stop/10, 0)
}

// serverFlag is a flag for a server name whose start code is optional.
type serverFlag struct{ payload.ServerName }

// Set parses host,port or host,port,startcode.
func (f *serverFlag) Set(text string) (err error) {
	if strings.Count(text, ",") == 1 {
		f.ServerName, err = payload.ParseServerName(text + ",0")
		f.StartCode = payload.NoStartCode
		return err
	}
	f.ServerName, err = payload.ParseServerName(text)
	return err
}

// String and Type implement pflag.Value.
func (f *serverFlag) String() string {
	if f.Host == "" {
		return ""
	}
	return f.ServerName.String()
}

// Type is shown in --help.
func (f *serverFlag) Type() string { return "host,port[,startcode]" }

// startedAt returns the name of a server that starts now.
func (f *serverFlag) startedAt(now time.Time) (payload.ServerName, error) {
	if f.Host == "" {
		return f.ServerName, errors.New("--server host,port is missing: the address where others reach this process")
	}
	s := f.ServerName
	if s.StartCode == payload.NoStartCode {
		s.StartCode = now.UnixMilli()
	}
	return s, nil
}

// parentToJoin returns the Parent option for a candidate or a region server. Only an explicit --cluster allows joining
// an HBase. A cluster key in --zk does not, because it is copied from HBase's settings and is often set in the
// environment.
func (o *options) parentToJoin(ctx context.Context, session *quorum.Session) (string, error) {
	switch {
	case o.flags.Changed("cluster"):
		return o.cluster, nil
	case o.cluster == znodepaths.Parent(""):
		return "", nil
	}
	_, err := detect.Check(ctx, session, o.cluster)
	return o.cluster, err
}

// explainHBase replaces detect.ErrHBase with an error that suggests --cluster.
func (o *options) explainHBase(err error) error {
	if errors.Is(err, detect.ErrHBase) {
		return fmt.Errorf("HBase uses %[1]s: name a parent znode of your own, such as --cluster /my-job, "+
			"or pass --cluster %[1]s to join HBase", znodepaths.Parent(o.cluster))
	}
	return err
}
