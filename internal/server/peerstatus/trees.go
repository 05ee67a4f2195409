package peerstatus

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/member"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file lets a member of an embedded cluster find out that its tree differs from the quorum's. In each round, it
// asks the others for their digests at its own last zxid. A different digest from the leader, or from a member that a
// majority agrees with, is an objection. After maxObjections of them, the member stops serving.

const (
	treePath = "/tree"
	// maxObjections is the number of rounds with an objection after which a member stops serving.
	maxObjections = 3
)

// treeResponse describes a serving member's tree at the zxid that another member has asked for.
type treeResponse struct {
	// Digest is zero if the member has no such zxid, although it has caught up with the quorum.
	Digest record.Digest
	Last   znode.Zxid
	// Backed means that a majority has this member's tree.
	Backed bool
}

// treeState is the result of comparing this member's tree with the others'. mu guards all fields, and only update
// changes them.
type treeState struct {
	mu          sync.Mutex
	backed      bool      // a majority had this tree in the last round
	confirmedAt time.Time // when it was last found to be the quorum's tree
	objectedAt  time.Time // when it was last found not to be
	objections  int       // since it was last confirmed
	objection   error     // the last one
}

// treeRound is the outcome of one round of requests about this member's tree.
type treeRound struct {
	own     record.Digest
	answers map[string]treeResponse // by name
	voters  []string
	// leader is "" if there is none. trusted means that there is nothing to compare with: this member leads, the leader
	// has no port for requests, or trees are not compared at all.
	leader  string
	trusted bool
}

// serveTree answers a member that asks for the digest at its own last zxid.
func (c *Collector) serveTree(w http.ResponseWriter, r *http.Request) {
	zxid, _ := strconv.ParseInt(r.FormValue("zxid"), 10, 64) // 0 on failure, which no tree has
	jsonHandler(func(ctx context.Context) (t treeResponse, err error) {
		server := c.o.Server
		if err := server.Suspended(); err != nil && !errors.Is(err, store.ErrNoSpace) { // a full etcd can be read
			return t, err
		}
		// After catching up, a member has all that the requester may have, whichever of them leads or lags.
		if server.Replica().Zxid() < znode.Zxid(zxid) {
			if err := server.Replica().CatchUp(ctx, server.Store()); err != nil {
				return t, err
			}
		}
		t.Digest, _ = server.Replica().DigestAt(znode.Zxid(zxid))
		if server.Replica().DigestExpired(znode.Zxid(zxid)) { // the requester may just be lagging
			return t, errors.New("this member cannot tell: it keeps no digest that old")
		}
		c.tree.mu.Lock()
		defer c.tree.mu.Unlock()
		t.Last, t.Backed = server.Replica().Zxid(), c.tree.backed
		return t, nil
	}).ServeHTTP(w, r)
}

// comparesTrees reports whether the members have to compare their trees. They need not while a ZooKeeper serves the
// tree, or if they share an external etcd.
func (c *Collector) comparesTrees() bool {
	return c.o.Backend.Kind == backend.KindMember && c.o.Server.Source() == nil
}

// compareTrees asks the other members about this one's tree, and keeps clients away while they object to it.
func (c *Collector) compareTrees(ctx context.Context) {
	server := c.o.Server
	h := treeRound{own: server.Replica().Digest(), trusted: !c.comparesTrees()}
	if !h.trusted {
		h.answers = askAll[treeResponse](ctx, c, fmt.Sprintf("%s?zxid=%d", treePath, int64(h.own.Zxid)))
	}
	for _, m := range c.members() {
		if !m.Learner {
			h.voters = append(h.voters, m.Name)
		}
		if m.Leader {
			h.leader, h.trusted = m.Name, h.trusted || m.Self || c.lacksRequestPort(m)
		}
	}
	server.Withhold(c.tree.update(h, time.Now()))
}

// lacksRequestPort reports whether a member has no port for the other servers' requests.
func (c *Collector) lacksRequestPort(m member.PeerState) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	o := c.peers[m.Name]
	return o != nil && o.Address == ""
}

// update applies the outcome of a round, and returns why this member must not serve, or nil.
//
// The quorum's tree is the one that a majority has, or else the leader's. A member yields only to one that serves that
// tree, and only while that one keeps objecting. So even if every comparison were wrong, the leader would still serve.
func (s *treeState) update(h treeRound, now time.Time) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	same, objector := 1, ""
	for _, name := range slices.Sorted(maps.Keys(h.answers)) {
		switch t := h.answers[name]; {
		case t.Digest == h.own && slices.Contains(h.voters, name):
			same++
		case t.Digest != h.own && (t.Backed || name == h.leader):
			objector = name
		}
	}
	leaders, answered := h.answers[h.leader]
	switch s.backed = 2*same > len(h.voters); {
	case s.backed, objector == "" && (h.trusted || answered && leaders.Digest == h.own):
		s.confirmedAt, s.objections = now, 0
	case objector != "":
		s.objectedAt, s.objection = now, objectionOf(objector, h.own, h.answers[objector])
		s.objections++
	case now.Sub(s.objectedAt) > timeouts.ResponseTTL:
		s.objections = 0
	}
	if s.objections < maxObjections {
		return nil
	}
	return s.objection
}

func objectionOf(name string, own record.Digest, t treeResponse) error {
	how := "differs from"
	if own.Zxid > t.Last {
		how = "is ahead of"
	}
	return fmt.Errorf("its tree %s the quorum's, which %s serves, at zxid 0x%x: stop this member, move its data "+
		"directory aside, and start it again", how, name, int64(own.Zxid))
}

// isConfirmed reports whether this member has recently been found to have the quorum's tree.
func (s *treeState) isConfirmed(now time.Time) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return now.Sub(s.confirmedAt) <= timeouts.ResponseTTL
}
