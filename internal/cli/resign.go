package cli

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"syscall"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/shim/znode"
)

func resignCommand(e environment) *cobra.Command {
	var me serverFlag
	cmd := &cobra.Command{
		Use: "resign --server host,port,startcode [flags]", Short: "Remove the master znode of your own dead process",
		Long: `Deletes <parent>/master if it belongs to --server, start code included, so that the next candidate
does not have to wait for the dead process's session to expire. HBase's scripts do the same after
a crash.

It refuses while that process may live, because two masters would then run. The process must have
had no connection to the quorum for 2 s, and its port must be closed. ZooKeeper does not say who is
connected: there, the command works only for a Java master, and only on that master's machine.

To force a failover, stop the master with SIGTERM. If its machine is off, run hquorum expire.

Exit code: 0 deleted, or there was no master; 1 it may live, another server is the active master, or
an error.`,
		Example: `  hquorum elect resign --server m1.example,16000,1772359200001
  hquorum elect resign --server m1.example,16000,1772359200001 -o json | jq .deleted`,
	}
	cmd.Flags().Var(&me, "server", "the dead process's name")
	return e.sessionCommand(cmd, &options{}, func(ctx context.Context, j *job, _ []string) error {
		switch {
		case me.Host == "":
			return errors.New("--server host,port,startcode is missing: the name of the dead process")
		case me.StartCode == payload.NoStartCode:
			return fmt.Errorf("--server %s,%d lacks the start code, which tells the dead process from a newer one: "+
				"hquorum elect status shows it", me.Host, me.Port)
		}
		return clearMaster(ctx, j, me.ServerName)
	})
}

// resignResult is the output of elect resign.
type resignResult struct {
	Time    time.Time          `json:"time"`
	Server  payload.ServerName `json:"server"`
	Znode   string             `json:"znode"`
	Deleted bool               `json:"deleted"`
	Epoch   int64              `json:"epoch,omitempty"` // of the term
}

// clearMaster deletes the master znode if it belongs to the server me, and that server is dead.
func clearMaster(ctx context.Context, j *job, me payload.ServerName) error {
	return j.inSession(ctx, func(ctx context.Context, c *quorum.Session) error {
		done := resignResult{Server: me, Znode: string(znode.Path(j.cluster).Child("master"))}
		stat, err := j.deadMaster(ctx, c, done.Znode, me)
		if err == nil {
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
		return printResult(j, &done, func(p *page, done *resignResult) {
			if done.Deleted {
				p.line("%s is deleted: %s was the active master, epoch %s", done.Znode, me, zxid(done.Epoch))
			} else {
				p.line("there is no active master: nothing was deleted")
			}
		})
	})
}

// reconnectTime is how long a client may take to move to another server of the quorum.
const reconnectTime = 2 * time.Second

// deadMaster returns the Stat of the master znode at path if it belongs to me, and me is dead. It checks twice, because
// a live master may be reconnecting.
func (j *job) deadMaster(ctx context.Context, c *quorum.Session, path string, me payload.ServerName) (*zk.Stat, error) {
	delay := min(reconnectTime, j.timeout/4)
	first, err := disconnectedMaster(ctx, c, path, me)
	// other members learn of a death a little later
	if errors.Is(err, errMayLive) && timeouts.Sleep(ctx, delay) == nil {
		first, err = disconnectedMaster(ctx, c, path, me)
	}
	if err != nil {
		return nil, err
	}
	if why := checkPortClosed(ctx, me, delay); why != "" {
		return nil, mayLive(me, why)
	}
	if err := timeouts.Sleep(ctx, delay); err != nil {
		return nil, err
	}
	second, err := disconnectedMaster(ctx, c, path, me)
	if err == nil && second.Czxid != first.Czxid {
		err = zk.ErrBadVersion
	}
	return second, err
}

// disconnectedMaster returns the Stat of the master znode at path if it belongs to me, and me is not connected.
func disconnectedMaster(ctx context.Context, c *quorum.Session, path string, me payload.ServerName) (*zk.Stat, error) {
	if err := c.Sync(ctx, path); err != nil {
		return nil, err
	}
	owner, about, err := c.Get(ctx, proto.OwnerPrefix+path)
	if err != nil && !errors.Is(err, zk.ErrNoNode) {
		return nil, err
	}
	data, stat, err := c.Get(ctx, path)
	if err != nil {
		return nil, err
	}
	if err := checkMaster(data, me); err != nil {
		return nil, fmt.Errorf("%s: %w: nothing was deleted", path, err)
	}
	switch ownerKnown := owner != nil && about.Czxid == stat.Czxid; {
	case ownerKnown && string(owner) != proto.OwnerAbsent:
		return nil, mayLive(me, "the quorum counts it as connected")
	case !ownerKnown && znodes.IsCandidate(data): // a job need not listen at its port
		return nil, mayLive(me, "this quorum does not say whether it is connected")
	case !ownerKnown && !portIsFreeHere(ctx, me):
		return nil, mayLive(me, "its port is in use or on another machine, and this quorum does not say more")
	}
	return stat, nil
}

var errMayLive = errors.New("may be alive")

func mayLive(me payload.ServerName, why string) error {
	return fmt.Errorf("%s %w, because %s: nothing was deleted; to force a failover, stop it with SIGTERM; "+
		"if it is dead, wait for its session to expire; if its machine is off, run hquorum expire %s",
		me, errMayLive, why, me.Host)
}

// checkPortClosed returns the reason why a process may still listen at the address of s, or "" if none does. A host
// name that does not resolve counts as closed: the name of a deleted pod disappears, and a job may have any name.
func checkPortClosed(ctx context.Context, s payload.ServerName, timeout time.Duration) (why string) {
	if s.Port == 0 {
		return "it has no port that could prove its death"
	}
	conn, err := (&net.Dialer{Timeout: timeout}).DialContext(ctx, "tcp", s.Address())
	if err == nil {
		_ = conn.Close()
		return "its port accepts connections"
	}
	if _, unknown := errors.AsType[*net.DNSError](err); unknown || errors.Is(err, syscall.ECONNREFUSED) {
		return ""
	}
	return "its machine does not answer"
}

// portIsFreeHere reports whether the host of s is this machine, and nothing uses its port at any address.
func portIsFreeHere(ctx context.Context, s payload.ServerName) bool {
	for _, host := range []string{s.Host, ""} {
		l, err := new(net.ListenConfig).Listen(ctx, "tcp", net.JoinHostPort(host, strconv.Itoa(int(s.Port))))
		if err != nil {
			return false
		}
		_ = l.Close()
	}
	return true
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
