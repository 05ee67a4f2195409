package election

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// Leader is who is in office: a Go candidate or a Java master.
type Leader struct {
	// Server is the zero value where the data do not tell it; Err says why.
	Server payload.ServerName
	// InfoPort is the port of its web page; 0 or -1 where there is none.
	InfoPort int32
	// Epoch is the transaction that made its znode, as Term.Epoch; 0: nobody is in
	// office.
	Epoch int64
	// Session is the one whose end would end the term, 0 if none.
	Session int64
	// Since is when it took office, by the quorum's clock.
	Since time.Time
	Err   error
}

// Leader says who is in office, as of this call. The error matches ErrNoLeader if
// nobody is.
func (e *Election) Leader(ctx context.Context) (Leader, error) {
	var data []byte
	var stat *zk.Stat
	err := e.o.Client.Sync(ctx, e.o.master())
	if err == nil {
		data, stat, err = e.o.Client.Get(ctx, e.o.master())
	}
	if errors.Is(err, zk.ErrNoNode) {
		err = ErrNoLeader
	}
	if err != nil {
		return Leader{}, fmt.Errorf("election: leader of %s: %w", e.o.Parent, err)
	}
	return leaderOf(data, stat), nil
}

// Observe tells who is in office, at once and after each change, until ctx or the
// session ends or the quorum refuses; it returns why. An Epoch of 0 says that
// nobody is. It waits over breaks of the connection. A term that is over before it
// could be read is not told; the last one always is.
func (e *Election) Observe(ctx context.Context, tell func(Leader)) error {
	ctx, stop := e.bound(ctx)
	defer stop()
	last := Leader{Epoch: -1}
	c := &candidacy{Options: e.o}
	for {
		var s zkclient.Observation
		err := persist(ctx, func() (err error) {
			s, err = c.look(ctx)
			return err
		})
		if err != nil {
			return fmt.Errorf("election: observe %s: %w", e.o.master(), e.why(ctx, err))
		}
		var l Leader
		if s.Stat != nil {
			l = leaderOf(s.Data, s.Stat)
		}
		if l.Epoch != last.Epoch || l.Server != last.Server || l.InfoPort != last.InfoPort {
			tell(l)
			last = l
		}
		select {
		case <-s.Changed:
		case <-ctx.Done():
		}
	}
}
