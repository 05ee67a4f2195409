package conn

import (
	"fmt"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
)

// This file delays answers while the store is silent. The server keeps its connections then, but answers a request only
// if its lease is valid and its replica is recent. Each connection checks both itself, so the guarantees hold however
// late the Hub is suspended.

// awaitLease waits until the session is certain to live for its whole timeout from the arrival of the current
// requests. Every answer promises that, even the one to a ping.
func (c *Conn) awaitLease() error {
	if c.readOnly.Load() {
		return nil
	}
	if err := c.await(c.o.Sessions.Leased(), c.burst.start); err != nil {
		return err
	}
	return c.reclaim()
}

// reclaim takes the session back if the other servers have considered this one dead.
func (c *Conn) reclaim() error {
	registration := c.o.Sessions.Registration()
	if registration == c.registration {
		return nil
	}
	if err := c.waitForWrites(); err != nil { // they carry the old epoch
		return err
	}
	c.outstanding.add(1)
	defer c.outstanding.done(1)
	epoch, err := c.o.Sessions.Reclaim(c.ctx, c.session, c.address)
	if err != nil {
		return fmt.Errorf("reclaim the session: %w", err)
	}
	c.session.Epoch, c.registration = epoch, registration
	return nil
}

// pingWhileStale answers a ping while the replica is too old for reads. The reply shows no data, and keeps the client
// connected.
func (c *Conn) pingWhileStale() error {
	// A deposed leader renews leases until it finds out. But its successor restarts every lease, and this server has
	// had no confirmation since then.
	if err := c.await(c.o.Confirmed, c.burst.start.Add(timeouts.Margin-c.o.Limits.Lease)); err != nil {
		return err
	}
	c.o.Replica.View(func(v *replica.View) { c.reply(proto.XidPing, v.Zxid(), proto.OK, nil) })
	return nil
}

// oldestAllowed returns the earliest time as of which the replica may answer the current requests.
func (c *Conn) oldestAllowed() time.Time { return c.burst.start.Add(-c.o.Limits.Stale) }

// fresh reports whether the replica is recent enough for the current requests.
func (c *Conn) fresh() bool { return c.o.Confirmed.Covers(c.oldestAllowed()) || c.readOnly.Load() }

// await waits until m covers t. Meanwhile the client does not count as silent.
func (c *Conn) await(m *timeouts.Watermark, t time.Time) error {
	if m.Covers(t) {
		return nil
	}
	if err := c.flush(); err != nil {
		return err
	}
	c.outstanding.add(1)
	defer c.outstanding.done(1)
	if err := m.Await(c.ctx, t); err != nil {
		return errAborted
	}
	c.o.Sessions.Touch(c.session.ID)
	return nil
}

// confirm records that the replica was current at start, because a write that arrived then has been applied. On slow
// disks, that proof comes much sooner than the answer to a linearizable read.
func (c *Conn) confirm(start time.Time) {
	recent := c.o.Confirmed.Covers(start.Add(-c.o.Limits.Stale / 4)) // advancing for each write would cost too much
	if !recent && !c.o.Journaled {
		c.o.Confirmed.Advance(start)
	}
}
