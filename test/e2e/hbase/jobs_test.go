package hbase

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/liveness"
	"github.com/hquorum/hquorum/quorum"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestJobsLeaveHBaseAlone runs Go programs and commands without an explicit parent znode, both before HBase starts and
// while it runs.
func TestJobsLeaveHBaseAlone(t *testing.T) {
	suite.In(t, suite.HBase)
	s := &scenario{t: t, ctx: t.Context(), begun: time.Now()}
	members := peer.Serve(t, 3, peer.HquorumOptions{Args: []string{"--crash-detection=false"}})
	j := &jobs{scenario: s, member: members[2]}
	s.run(step{"a job leads before HBase starts", j.lead})
	defer j.session.Close()
	s.startCluster(peer.HBaseOptions{
		Version: peer.HBase26, Quorum: members[0].Addr(), SessionTimeout: 90 * time.Second,
	})
	for _, step := range []step{
		{"the job has left", j.haveLeft}, {"commands stay out", j.stayOut}, createTable, putGetScan,
		{"only a dead master resigns", j.resign},
	} {
		s.run(step)
	}
}

// jobs are Go programs and commands that connect to a different member than HBase does.
type jobs struct {
	*scenario
	member   *peer.Hquorum
	session  *quorum.Session
	election *election.Election
	term     *election.Term
	server   *liveness.Registration
}

func (j *jobs) lead(*scenario) (err error) {
	name := payload.ServerName{Host: "localhost", Port: 1, StartCode: 1}
	if j.session, err = quorum.Connect(j.ctx, quorum.Options{Servers: []string{j.member.Addr()}}); err != nil {
		return err
	}
	if j.election, err = election.New(election.Options{Client: j.session, Server: name}); err != nil {
		return err
	}
	j.t.Cleanup(j.election.Close)
	if j.term, err = j.election.Campaign(j.ctx); err != nil {
		return err
	}
	j.server, err = liveness.Register(j.ctx, j.session, liveness.Options{Server: name})
	return err
}

func (j *jobs) haveLeft(*scenario) error {
	if why := j.term.Reason(); !errors.Is(why, election.ErrHBase) {
		return fmt.Errorf("Reason() = %w; want ErrHBase", why)
	}
	if got := j.server.State().Reason; got != liveness.HBaseStarted {
		return fmt.Errorf("the registration has the reason %q; want %q", got, liveness.HBaseStarted)
	}
	if j.cluster.Servers[0].Said(j.server.Server().String()) {
		return fmt.Errorf("the master's log names %s; want that it has never seen that server", j.server.Server())
	}
	return j.server.Close(j.ctx)
}

// expectOutput runs a command, and fails unless its output has want.
func (j *jobs) expectOutput(want string, args ...string) error {
	ctx, cancel := context.WithTimeout(j.ctx, spare)
	defer cancel()
	if got := ask(ctx, j.member.Binary(), append(args, "--zk", j.member.Addr())...); !strings.Contains(got, want) {
		return fmt.Errorf("hquorum %q = %q; want %q in it", args, got, want)
	}
	return nil
}

func (j *jobs) stayOut(*scenario) error {
	return errors.Join(
		j.expectOutput("HBase uses /hbase", "elect", "campaign", "--server", "localhost,2"),
		j.expectOutput("HBase uses /hbase", "rs", "register", "--server", "localhost,2"),
	)
}

func (j *jobs) resign(*scenario) error {
	master, err := j.election.Leader(j.ctx)
	if err != nil {
		return err
	}
	resign := []string{"elect", "resign", "--server", master.Server.String()}
	if err := errors.Join(j.expectOutput("may be alive", resign...), j.cluster.Servers[0].Kill()); err != nil {
		return err
	}
	return j.await(spare, "the dead master's znode to be deleted", func(context.Context) (bool, error) {
		err := j.expectOutput("is deleted", resign...)
		return err == nil, err
	})
}
