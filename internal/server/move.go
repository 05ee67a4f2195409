package server

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"strings"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/migrate"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/server/peerstatus"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file holds the server's part in the move from a ZooKeeper, and in the way back to it. progress tracks the stage
// of the move, and watches whether the former ZooKeeper still runs. wayBack carries out `hquorum leave` and `hquorum
// stay`.

// progress tracks the state of the move from ZooKeeper, and of the way back. Only sighting changes after the start.
type progress struct {
	server       *zkserver.Server
	address      string        // of the client port; empty without a plain one
	formerAccess access.Access // how the copy reached the ZooKeeper; zero without the option join
	members      func() *membership.Membership
	waitsForPort func() bool // reports whether the server lacks its client port
	sighting     atomic.Pointer[ensemble.ProbeSummary]
}

// formerProbeInterval is the time between two probes of the former ZooKeeper.
const formerProbeInterval = 2 * time.Second

// follow probes the former ZooKeeper until ctx ends. It works without a majority.
func (p *progress) follow(ctx context.Context) error {
	for ctx.Err() == nil {
		p.probeFormer(ctx, formerProbeInterval)
		_ = timeouts.Sleep(ctx, formerProbeInterval) // the loop ends with ctx
	}
	return nil
}

// probeFormer probes the former ZooKeeper now. If that has a majority, it withdraws a handover that is still pending.
func (p *progress) probeFormer(ctx context.Context, timeout time.Duration) ensemble.ProbeSummary {
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	at, servers, via := mirror.PositionOf(p.server), p.server.Replica().FormerEnsemble(), p.formerAccess
	// The ZooKeeper's hosts may be unknown, but it may be the program that has this server's port.
	if servers == "" && (p.server.Left() || p.waitsForPort()) {
		servers, via = p.address, access.Access{}
	}
	seen := ensemble.ProbeFormer(ctx, servers, via)
	if !errors.Is(ctx.Err(), context.Canceled) {
		p.sighting.Store(&seen)
	}
	if seen.Majority {
		_ = at.Settle(ctx, true) // the next probe tries again
	}
	return seen
}

// lastSighting returns the result of the last probe.
func (p *progress) lastSighting() ensemble.ProbeSummary {
	return *cmp.Or(p.sighting.Load(), &ensemble.ProbeSummary{})
}

func (p *progress) stage(m *membership.Membership) migrate.Stage {
	left := p.server.Left()
	f := migrate.StageFacts{
		Loaded: true, Left: left, Copy: !left && p.server.Source() != nil,
		Withdrawn: left && mirror.PositionOf(p.server).Withdrawn(), CanReturn: p.server.Replica().CanReturn(),
		Majority: m.Survives >= 0, Running: p.lastSighting().Running,
	}
	for _, member := range m.Members {
		if member.Move == string(migrate.Copying) {
			f.Copier = member.Name
		}
		if member.Move == string(migrate.Moving) {
			f.Mover = member.Name
		}
	}
	return migrate.StageOf(f)
}

// currentStage probes the former ZooKeeper, and returns the stage of the move.
func (p *progress) currentStage(ctx context.Context) migrate.Stage {
	p.probeFormer(ctx, formerProbeInterval)
	return p.stage(p.members())
}

// describe returns the stage for the API, or nil if no move is under way.
func (p *progress) describe(m *membership.Membership) *membership.Move {
	s := p.stage(m)
	if s.State == migrate.Settled {
		return nil
	}
	move := &membership.Move{State: string(s.State), Serves: s.Serves, Next: s.Next}
	if s.State == migrate.Contested {
		move.Rivals = p.lastSighting().Running
	}
	return move
}

// awaitTurn waits until this server may try to open its client ports, or ctx ends.
//
// A server that has found its port in use leaves it alone while the ZooKeepers have a majority. Otherwise it would take
// the port when one of them restarts, and the clients' list of addresses would lead to two different quorums.
func (p *progress) awaitTurn(ctx context.Context) {
	const settleTimeout, lookTimeout = time.Second, 200 * time.Millisecond
	for began := time.Now(); ctx.Err() == nil; _ = timeouts.Sleep(ctx, 10*time.Millisecond) {
		switch {
		case p.server.Source() != nil, p.waitsForPort() && p.lastSighting().Majority:
			began = time.Now()
		case !mirror.PositionOf(p.server).Pending():
			return
		case time.Since(began) > settleTimeout: // the server that began the handover may have died
			seen := p.probeFormer(ctx, lookTimeout)
			if !seen.Majority {
				return
			}
		}
	}
}

// wayBack carries out the orders to go back to a ZooKeeper, or to stay.
type wayBack struct {
	*progress
	keys        peerstatus.Keys
	name        string                                      // of this member
	recordPause func(command string, from, until time.Time) // records a period in which no client was served
	// askPeers requests a path from the other members, as peerstatus.Collector.Each does.
	askPeers func(ctx context.Context, path string, read func(io.Reader) error) error
}

const (
	// leaveKey holds the directories of the last leave, as JSON.
	leaveKey store.Key = "m/note/move/leave"
	// servedPath is the endpoint at which a member reports whether the ZooKeeper on its machine has served.
	servedPath = "/served"
)

// Route is what a server knows about the way back.
type Route struct {
	// Refusal is the reason why the quorum cannot leave now. If it is set, the other fields are not.
	Refusal string
	// Servers describes the former ZooKeeper, as for ensemble.ProbeFormer. Members names hquorum's other members.
	Servers string
	Members []string
	// Left means that the quorum has left.
	Left bool
	// Written holds the directories of the last leave, and Zxid is the tree's last zxid.
	Written persistence.Member
	Zxid    znode.Zxid
}

// Served returns an error if the files on this machine show that a ZooKeeper has served since the quorum left.
// r may be nil.
func (r *Route) Served() error {
	if r == nil || !r.Left || r.Written.Dir == "" {
		return nil
	}
	err := persistence.CheckNothingNewer(r.Written.Dir, r.Written.Logs, r.Zxid)
	if !errors.Is(err, persistence.ErrNewerData) { // files that cannot be read are no evidence
		return nil
	}
	host, _ := os.Hostname() // only for the message
	return fmt.Errorf("ZooKeeper has served since hquorum leave, and hquorum lacks its writes: on %s, %w. Start the "+
		"ZooKeepers, and move in again with the line `join` in hquorum.yaml. To give up those writes instead, "+
		"rename version-2 in the dataDir and dataLogDir of each ZooKeeper, and repeat this command", host, err)
}

// route carries out FindRoute.
func (w *wayBack) route(ctx context.Context) (Route, error) {
	if _, refusal := w.currentStage(ctx).After(migrate.CommandLeave); refusal != nil {
		return Route{Refusal: refusal.Error()}, nil //nolint:nilerr // the refusal is the answer
	}
	return w.read(ctx)
}

func (w *wayBack) read(ctx context.Context) (Route, error) {
	own := w.server
	err := own.Replica().CatchUp(ctx, own.Store())
	note, failed := w.keys.Get(ctx, leaveKey)
	if err := cmp.Or(err, failed); err != nil {
		return Route{}, fmt.Errorf("the quorum does not answer (%w), and may have lost its majority. %s", err,
			migrate.NoMajorityAdvice)
	}
	r := Route{Servers: own.Replica().FormerEnsemble(), Left: w.server.Left(), Zxid: w.server.Zxid()}
	_ = json.Unmarshal(note.Value, &r.Written) // without the note, the directories are unknown
	for _, member := range w.members().Members {
		if member.Name != w.name {
			host, _, _ := net.SplitHostPort(member.Name) // only names on an external etcd have a port
			r.Members = append(r.Members, cmp.Or(host, member.Name))
		}
	}
	return r, nil
}

// permit returns the route, and the state to which a command leads. It fails if the current stage does not allow the
// command, or if the files on any member's machine show that a ZooKeeper has served since the quorum left.
func (w *wayBack) permit(ctx context.Context, c migrate.Command) (Route, migrate.State, error) {
	r, err := w.read(ctx)
	if err == nil && r.Left {
		err = cmp.Or(r.Served(), w.servedElsewhere(ctx))
	}
	next, refusal := w.currentStage(context.WithoutCancel(ctx)).After(c) // last, because the other steps can wait
	return r, next, cmp.Or(refusal, err)
}

// servedElsewhere asks the other members for the result of their Route.Served. A member that does not respond counts as
// having no evidence.
func (w *wayBack) servedElsewhere(ctx context.Context) (served error) {
	ctx, cancel := context.WithTimeout(ctx, formerProbeInterval)
	defer cancel()
	_ = w.askPeers(ctx, servedPath, func(answer io.Reader) error {
		var response orderResponse[string]
		if err := json.NewDecoder(answer).Decode(&response); err != nil || response.Result == "" {
			return io.EOF // ask the next one
		}
		served = errors.New(response.Result)
		return nil
	})
	return served
}

// servedHere answers another member's servedElsewhere.
func (w *wayBack) servedHere(ctx context.Context) (evidence string, err error) {
	r, err := w.read(ctx)
	if served := r.Served(); served != nil {
		evidence = served.Error()
	}
	return evidence, err
}

// leave carries out Leave. It returns alreadyLeft if the quorum had already left.
func (w *wayBack) leave(ctx context.Context, to persistence.Member) (string, error) {
	r, _, err := w.permit(ctx, migrate.CommandLeave)
	if err != nil {
		return "", err
	}
	note, _ := json.Marshal(to) // cannot fail
	if _, err := w.keys.Commit(ctx, store.Txn{Ops: []store.Op{{Key: leaveKey, Value: note}}}); err != nil {
		return "", err
	}
	if r.Left {
		return alreadyLeft, nil
	}
	return "", w.server.Leave(ctx)
}

// stay carries out Stay or StayForGood, and returns a description of what it did.
func (w *wayBack) stay(ctx context.Context, forGood bool) (string, error) {
	_, next, err := w.permit(ctx, migrate.CommandStay)
	if err == nil && next == migrate.Moved {
		err = w.cancel(ctx)
	}
	running := strings.Join(w.lastSighting().Running, ", ")
	switch {
	case err != nil:
		return "", err
	case !forGood && next == migrate.Moved:
		return "hquorum leave is cancelled: clients are served again, and you can still go back to ZooKeeper. " +
			"Do not run the steps that it printed: their data is out of date. To keep the ZooKeepers from starting, " +
			migrate.BlockAdvice, nil
	case running != "" && (!forGood || !w.handedOver()):
		return "", fmt.Errorf("cannot stay now: %v", w.stage(w.members()))
	case !forGood:
		return nothingToCancel, nil
	}
	message := "the way back to ZooKeeper is given up: sessions opened from now on would not survive a move back"
	if running != "" {
		message += ". A ZooKeeper runs at " + running + ", and hquorum no longer looks for it: " +
			"stop it if it is the old one"
	}
	return message, w.server.StayForGood(ctx)
}

// handedOver reports whether the handover to hquorum is final, so that running ZooKeepers can no longer undo it.
func (w *wayBack) handedOver() bool {
	return !mirror.PositionOf(w.server).Pending() && !w.server.Left()
}

// cancel makes hquorum the quorum again, and records how long it has not served.
func (w *wayBack) cancel(ctx context.Context) error {
	at, source := mirror.PositionOf(w.server), w.server.Source()
	if source == nil { // another order was faster
		return nil
	}
	err := at.Commit(ctx, at.Begin())
	if err == nil {
		at = mirror.PositionOf(w.server)
		err = at.Settle(ctx, w.probeFormer(ctx, formerProbeInterval).Majority)
	}
	if err != nil {
		return fmt.Errorf("hquorum stay may still take effect, so see hquorum status before you go on: %w", err)
	}
	if w.server.Source() != nil || w.lastSighting().Majority {
		return errors.New(w.stage(w.members()).String())
	}
	w.recordPause("stay", time.UnixMilli(source.Since), time.Now())
	return nil
}

// nothingToCancel is the answer to Stay if the quorum has not left.
const nothingToCancel = "nothing to do: there is no hquorum leave to cancel. " +
	"To give up the way back to ZooKeeper, add --for-good"
