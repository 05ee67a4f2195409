package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	mathrand "math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/member/transport"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// This file changes the membership of a quorum: it admits, promotes, moves and removes members.
//
// A new member is a learner until it has all data, and never gets a former member's ID. No change costs the quorum its
// majority or its TLS.

// retryInterval is the time between attempts at a request that etcd refuses for now, for example while a learner
// lags.
const retryInterval = 250 * time.Millisecond

// Reconfig changes the members of the quorum that Server belongs to. Its methods are safe for concurrent use, and its
// exported fields never change.
type Reconfig struct {
	Server *embedded.Server
	// Peers, Own and Handshake are zero for a standalone server.
	Handshake func() *bootstrap.Handshake
	Peers     *transport.Client
	Own       peers.Place
	Log       zerolog.Logger

	admitting sync.Mutex // held during admit, so that this member admits one server at a time
}

// newMemberID returns a random member ID.
func newMemberID() string {
	return types.ID(mathrand.Uint64() | 1).String() //nolint:gosec // it needs to be unique, not secret
}

// Find returns the member with a name or an ID.
func (c *Reconfig) Find(name string) (bootstrap.Member, error) {
	id, notHex := types.IDFromString(name)
	var known []string
	for _, m := range c.Server.Members() {
		if m.Name == name || notHex == nil && m.ID == id.String() {
			return m, nil
		}
		known = append(known, strings.TrimPrefix(m.Name+" "+m.ID, " "))
	}
	return bootstrap.Member{}, fmt.Errorf("%w: %q; the members are %s", fault.ErrMember, name,
		strings.Join(known, ", "))
}

// Remove removes m from the quorum. If m is running, it then stops by itself. now is the current state of all members.
func (c *Reconfig) Remove(ctx context.Context, m bootstrap.Member, now []PeerState) error {
	if len(now) == 1 {
		return fmt.Errorf("%w: %s is the only one; stop it and remove its data directory instead",
			fault.ErrMember, cmp.Or(m.Name, m.ID))
	}
	if err := checkMajorityRemains(m, now); err != nil {
		return err
	}
	err := c.retry(ctx, func() error { return c.Server.Remove(ctx, m.ID) })
	// A member that removes itself may stop before it learns the outcome, so ask the others.
	if err != nil && (m.ID != c.Server.ID() || !c.Removed()) {
		return err
	}
	c.Log.Info().Str("member", m.ID).Str("name", m.Name).Msg("a member was removed")
	return nil
}

// checkMajorityRemains returns an error if the working voters would not be a majority without the leaving member.
func checkMajorityRemains(leaving bootstrap.Member, all []PeerState) error {
	voters, answering := 0, 0
	for _, m := range all {
		if !m.Learner && m.ID != leaving.ID {
			voters++
			if state := m.Evaluate(nil).State; state != membership.Down && state != membership.Hung {
				answering++
			}
		}
	}
	if !leaving.Learner && 2*answering <= voters {
		return fmt.Errorf("%w: without it the remaining members would not be a majority; start the others first",
			fault.ErrQuorum)
	}
	return nil
}

// retry repeats a change that etcd refuses for now, as it does while the leader changes.
func (c *Reconfig) retry(ctx context.Context, change func() error) error {
	c.awaitLeader(ctx)
	for {
		err := change()
		if !errors.Is(err, embedded.ErrLeaderChanged) || ctx.Err() != nil || timeouts.Sleep(ctx, retryInterval) != nil {
			return embedded.ExplainRefusal(err)
		}
	}
}

// awaitLeader waits until a leader confirms a read, or stays silent for too long. Raft silently drops a change that is
// sent to a leader that has just gone.
func (c *Reconfig) awaitLeader(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, timeouts.Silence)
	defer cancel()
	for {
		_, err := c.Server.KV().Range(ctx, &pb.RangeRequest{Key: []byte("/"), CountOnly: true})
		if err == nil || timeouts.Sleep(ctx, retryInterval) != nil {
			return
		}
	}
}

// Removed reports whether this member has been removed from its quorum. A server that was down at the time does not
// know, so Removed also asks the other members.
func (c *Reconfig) Removed() bool {
	if c.Server.Removed() {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), transport.CallTimeout)
	defer cancel()
	own := func(m bootstrap.Member) bool { return m.ID == c.Server.ID() }
	for _, m := range slices.DeleteFunc(c.Server.Members(), own) {
		if g, err := c.Peers.ProbeMember(ctx, c.Server.Quorum(), m); err == nil && !g.Hangs() {
			return !slices.ContainsFunc(g.Members, own)
		}
	}
	return false
}

// AdmissionPath is the endpoint at which an empty server asks to join the quorum.
const AdmissionPath = "/hquorum/admission"

// askToJoin asks the member sponsor to add the server self to its quorum. It returns "" on success, and otherwise the
// reason.
func askToJoin(
	ctx context.Context, peers *transport.Client, self *bootstrap.Handshake, sponsor bootstrap.Reply,
) string {
	query := url.Values{"url": {self.URL}, "id": {self.ID}}.Encode()
	_, err := peers.Call(ctx, http.MethodPost, "https://"+sponsor.Address+AdmissionPath+"?"+query, nil, &struct{}{})
	if err == nil {
		return ""
	}
	if !errors.As(err, new(transport.StatusError)) {
		return sponsor.Name + " " + peers.Explain(err)
	}
	return fmt.Sprintf("%s cannot admit this server yet: %v", sponsor.Name, err)
}

// serveAdmission handles the request of askToJoin.
func (c *Reconfig) serveAdmission(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		http.Error(w, "it admits only a server that has shown a member's certificate", http.StatusConflict)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), transport.CallTimeout)
	defer cancel()
	if err := c.admit(ctx, r.FormValue("url"), r.FormValue("id")); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	_, _ = w.Write([]byte("{}\n")) // the caller may have gone
}

// admit adds the empty server at peerURL as a learner, and removes any former member at that address. It is
// idempotent. The new ID keeps the server from voting again in an election in which its predecessor has voted.
func (c *Reconfig) admit(ctx context.Context, peerURL, hexID string) error {
	_, err := types.IDFromString(hexID)
	if _, urlErr := types.NewURLs([]string{peerURL}); err != nil || urlErr != nil {
		return errors.New("the request names no peer URL and ID")
	}
	c.admitting.Lock()
	defer c.admitting.Unlock()
	if c.Server.Member(hexID) != nil {
		return nil
	}
	// Read the members before probing the server, so that only a member that predates the server can be removed.
	self, address := c.Handshake(), bootstrap.Address(peerURL)
	empty := c.Peers.Probe(ctx, peerURL)
	switch {
	case empty.Handshake == nil:
		return fmt.Errorf("seen from there, %s %s", address, empty.Failure)
	case empty.ID != hexID || empty.Quorum != "":
		return fmt.Errorf("another server answers at %s: check the list, and this server's --name", address)
	}
	former, refusal := bootstrap.Admit(self, empty.Handshake, c.probeUnlisted(ctx, self, empty.List),
		peers.ThisMachine().Among)
	if refusal != "" {
		return errors.New(refusal)
	}
	for _, m := range self.Members {
		switch {
		case former != nil && m.ID == former.ID:
		case m.Learner: // etcd allows one learner at a time
			return fmt.Errorf("%s is joining; if that server is gone, run `hquorum member remove %s`",
				bootstrap.Address(m.URLs[0]), cmp.Or(m.Name, m.ID))
		case m.Plain():
			return fmt.Errorf("the peer port of %s is not encrypted: start all members with --members first", m.Name)
		}
	}
	if former != nil {
		if err := c.Server.Remove(ctx, former.ID); err != nil {
			return unconfirmed(err)
		}
		what := "a member has come back without its data, and is replaced"
		if !former.At(address) {
			what = "a member does not answer, and is replaced by " + address + ", whose list leaves it out"
		}
		c.Log.Warn().Str("member", former.Name).Msg(what)
	}
	if err := c.Server.AddLearner(ctx, hexID, peerURL); err != nil {
		return unconfirmed(err)
	}
	c.Log.Info().Str("address", address).Msg("a new member joins")
	return nil
}

// probeUnlisted probes the members and the listed servers that are missing from list.
func (c *Reconfig) probeUnlisted(ctx context.Context, self *bootstrap.Handshake, list []string) []bootstrap.Reply {
	urls := c.Own.Others()
	for _, m := range self.Members {
		urls = append(urls, m.URLs[0])
	}
	ctx, cancel := context.WithTimeout(ctx, transport.CallTimeout/2)
	defer cancel()
	return c.Peers.ProbeAll(ctx, slices.DeleteFunc(urls, func(url string) bool {
		return slices.Contains(list, bootstrap.Address(url))
	}))
}

func unconfirmed(err error) error {
	return fmt.Errorf("its quorum has not confirmed the change (%w)", err)
}

// becomeVoter publishes this member's current peer URLs to the others, and promotes it to a voter. It retries until it
// succeeds, whatever error etcd returns, because other members may be down for a while.
func (c *Reconfig) becomeVoter(ctx context.Context) {
	var before string
	for {
		done, err := c.step(ctx)
		if done || ctx.Err() != nil {
			return
		}
		if err != nil && err.Error() != before && !errors.Is(err, embedded.ErrLearnerNotReady) {
			before = err.Error()
			c.Log.Warn().Err(err).Msg("not a full member yet; will retry")
		}
		select {
		case <-time.After(retryInterval):
		case <-c.Server.Stopped():
			return
		case <-ctx.Done():
			return
		}
	}
}

func (c *Reconfig) step(ctx context.Context) (done bool, err error) {
	// Raft silently drops a membership change while another one is pending, and etcd would then wait forever.
	ctx, cancel := context.WithTimeout(ctx, transport.CallTimeout)
	defer cancel()
	id, urls, log := c.Server.ID(), c.Own.Advertise.StringSlice(), c.Log
	own := c.Server.Member(id)
	switch {
	case own == nil:
		return true, nil // removed
	case !slices.EqualFunc(own.URLs, urls, strings.EqualFold):
		if err := c.othersHaveTLS(ctx); err != nil {
			return false, err
		}
		if err = c.Server.Update(ctx, bootstrap.Member{ID: id, URLs: urls, Learner: own.Learner}); err == nil {
			log.Info().Strs("before", own.URLs).Strs("now", urls).Msg("the other members know the new address")
		}
		return false, err
	case own.Learner:
		if err = c.Server.Promote(ctx, id); err == nil {
			log.Info().Msg("in sync with the cluster: this member now votes")
		}
		return false, err
	}
	return true, nil
}

// othersHaveTLS returns an error until every other member can connect to an https URL. Until then, this member
// keeps its http URL.
func (c *Reconfig) othersHaveTLS(ctx context.Context) error {
	for _, m := range c.Server.Members() {
		if m.ID == c.Server.ID() || !m.Plain() {
			continue
		}
		if c.Peers.Probe(ctx, "https://"+bootstrap.Address(m.URLs[0])).Handshake == nil {
			return fmt.Errorf("the peer port is not encrypted until %s runs with --members and the secret, too", m.Name)
		}
	}
	return nil
}
