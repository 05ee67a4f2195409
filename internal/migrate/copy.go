package migrate

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkclient/observer"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file makes the initial copy: it finds the ZooKeeper's servers or checks its files, and fetches the whole tree
// into the store. copy_follower.go keeps the copy up to date.

// CopyOptions specify which ZooKeeper to copy, and how to reach it.
type CopyOptions struct {
	// Client configures a client of the ZooKeeper. It lists all servers of the ensemble.
	Client zkclient.Options
	// Probe returns nil if one of these servers serves clients, and otherwise the reason why none does.
	Probe func(context.Context) error
	// Dialer returns a dialer that connects in the way the ensemble's servers connect to each other.
	Dialer func() (ensemble.Dialer, error)
	// Dir is the data directory of a standalone ZooKeeper, and Logs is its dataLogDir if it has one.
	Dir, Logs string
	// Replace deletes an existing copy and starts over.
	Replace bool
}

// servers returns the ZooKeeper's addresses, for messages.
func (o *CopyOptions) servers() string { return strings.Join(o.Client.Servers, ",") }

// Copy is a server's copy of a ZooKeeper. Only the goroutine that calls Prepare or Run writes its fields. Activity may
// run on any goroutine, so it reads only the atomic ones.
type Copy struct {
	CopyOptions
	replace  mirror.Replace     // what the next call of ensureCopy does with an existing copy
	ensemble *ensemble.Ensemble // nil until setSource is called
	join     mirror.Join        // follows the ensemble or the files; set together with ensemble
	store    store.Store
	turn     *mirror.Turn // nil while another server copies

	lastMirror atomic.Pointer[mirror.Mirror] // the latest Mirror, which may have stopped
	moving     atomic.Bool                   // a cutover other than a dry run is in progress
}

// Activity returns Moving or Copying if this server is doing that now, and otherwise "". It is safe for concurrent use,
// and c may be nil.
func (c *Copy) Activity() State {
	if c == nil {
		return ""
	}
	switch m := c.lastMirror.Load(); {
	case c.moving.Load():
		return Moving
	case m != nil && m.Status().Connected:
		return Copying
	}
	return ""
}

// NewCopy returns a Copy that has not started yet.
func NewCopy(o CopyOptions) *Copy {
	c := &Copy{CopyOptions: o}
	if o.Replace {
		c.replace = mirror.ReplaceAny
	}
	return c
}

// Prepare makes sure that the store holds a copy, or a tree that used to be one. It reports its progress to log.
func (c *Copy) Prepare(ctx context.Context, st store.Store, o config.Options, log zerolog.Logger) error {
	c.store = st
	if err := c.checkFiles(ctx, log); err != nil {
		return err
	}
	return c.ensureCopy(ctx, o, log)
}

// discover finds the ensemble's servers, and prepares to follow them.
func (c *Copy) discover(ctx context.Context) error {
	if c.Dir != "" {
		return c.setSource(ensemble.Voters{})
	}
	limited, cancel := context.WithTimeout(ctx, c.Client.CallTimeout)
	defer cancel()
	if err := c.Probe(limited); err != nil {
		return err
	}
	voters, err := ensemble.AskVoters(limited, c.Client)
	if errors.Is(err, ensemble.ErrStandalone) {
		err = fmt.Errorf("%w: name its data directory with --zk-data-dir", err)
	}
	if err != nil {
		return fmt.Errorf("--zk: %w", err)
	}
	return c.setSource(voters)
}

// setSource prepares to follow the ensemble with the voters v, or the files in Dir if that is set.
func (c *Copy) setSource(v ensemble.Voters) error {
	if c.Dir != "" {
		c.ensemble = ensemble.New(ensemble.Voters{Servers: []ensemble.Server{{Election: c.Client.Servers[0]}}}, nil)
		c.join = mirror.Read(c.Dir, persistence.Options{Logs: c.Logs})
		return nil
	}
	dialer, err := c.Dialer()
	c.ensemble = ensemble.New(v, dialer)
	c.join = mirror.Observe(c.ensemble.Dial, c.ensemble.Update)
	return err
}

// serversText returns the servers in the form in which they are stored.
func (c *Copy) serversText() string {
	if c.Dir != "" {
		return c.Client.Servers[0]
	}
	return c.ensemble.Voters().String()
}

// ensureCopy makes sure that the store holds a copy, or a tree that used to be one.
func (c *Copy) ensureCopy(ctx context.Context, o config.Options, log zerolog.Logger) (err error) {
	join, copied := c.initialJoin(log)
	defer copied()
	c.turn, err = mirror.Begin(ctx, c.store, c.turn, mirror.Copying{
		Join:    join,
		Servers: c.serversText,
		Replace: c.replace,
		Restore: snapshot.RestoreOptions{
			Prefix:   o.External.Prefix,
			Alone:    o.Alone(),
			Log:      log,
			Progress: snapshot.Progress(log, "%d MB stored", 1<<20),
		},
	})
	c.replace = mirror.ReplaceNone
	switch {
	case errors.Is(err, mirror.ErrOwn): // the move has already happened
		return nil
	case errors.Is(err, mirror.ErrNewer):
		return fmt.Errorf("%w: the ZooKeepers may run on old data. To keep this tree, stop them, and run hquorum "+
			"stay or hquorum leave. To delete it and copy the ZooKeeper anyway, add --anew, or %s", err,
			startOverAdvice)
	case errors.Is(err, observer.ErrHandshakeRefused):
		return fmt.Errorf("%w: if its servers use TLS among themselves (sslQuorum), add --quorum-cacert; "+
			"if they use SASL (quorum.auth.enableSasl), add --quorum-jaas", err)
	}
	return err
}

// initialJoin returns a Join that fetches the whole tree. It logs how much has arrived, until copied is called.
func (c *Copy) initialJoin(log zerolog.Logger) (join mirror.Join, copied func()) {
	var done atomic.Bool
	logProgress := snapshot.Progress(log, "%d MB received", 1<<20)
	dial := func(ctx context.Context) (net.Conn, error) {
		conn, err := c.ensemble.Dial(ctx)
		return &countedConn{Conn: conn, report: func(bytes int) {
			if !done.Load() {
				logProgress(bytes)
			}
		}}, err
	}
	join = func(ctx context.Context, last znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
		log.Info().Msgf("copying the tree of the ZooKeeper at %s", c.servers())
		proven := c.ensemble != nil
		if !proven {
			if err := c.discover(ctx); err != nil {
				return nil, nil, err
			}
		}
		source := c.join
		if c.Dir == "" {
			source = mirror.Observe(dial, c.ensemble.Update)
		}
		return c.retry(source, proven, log)(ctx, last)
	}
	return join, func() { done.Store(true) }
}

// retry wraps join in a Join that retries. If the options are known to work (proven), it retries until ctx ends.
// Otherwise it makes a few attempts, enough to outlast a dropped connection or a short election. It makes only one if
// the files cannot be read or the leader refuses the handshake, because those need different options.
func (o *CopyOptions) retry(join mirror.Join, proven bool, log zerolog.Logger) mirror.Join {
	const attempts = 3 // each may make the leader send a whole snapshot
	return func(ctx context.Context, last znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
		for attempt := 1; ; attempt++ {
			stream, tree, err := join(ctx, last)
			giveUp := !proven && (attempt == attempts || o.Dir != "" || errors.Is(err, observer.ErrHandshakeRefused))
			if err == nil || giveUp || ctx.Err() != nil {
				return stream, tree, err
			}
			log.Info().Err(err).Msg("cannot copy the tree: trying again")
			_ = timeouts.Sleep(ctx, time.Second) // if ctx ends, the next attempt fails at once
		}
	}
}

// countedConn reports the total number of bytes read from a connection.
type countedConn struct {
	net.Conn
	total  int
	report func(bytes int)
}

func (c *countedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.total += n
	c.report(c.total)
	return n, err
}

// checkFiles returns an error unless the ZooKeeper at --zk writes to the directory that --zk-data-dir names.
// That cannot be checked if the ZooKeeper has stopped, in which case a copy must exist already.
func (c *Copy) checkFiles(ctx context.Context, log zerolog.Logger) error {
	if c.Dir == "" {
		return nil
	}
	copied, err := mirror.Exists(ctx, c.store)
	if errors.Is(err, mirror.ErrOwn) { // the copy has already replaced the ZooKeeper
		return nil
	}
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, c.Client.CallTimeout)
	defer cancel()
	err = c.Probe(ctx)
	switch {
	case err != nil && copied:
		log.Warn().Err(err).
			Msg("the ZooKeeper does not answer, so hquorum cannot check that --zk-data-dir is its data directory")
		return nil
	case err != nil:
		return fmt.Errorf("%w; if the ZooKeeper has stopped for good, use `hquorum import`", err)
	}
	session, err := zkclient.Connect(ctx, c.Client)
	if err != nil {
		return fmt.Errorf("--zk %s: %w", c.servers(), err)
	}
	defer session.Close()
	began, err := persistence.HasSessionStart(c.Dir, persistence.Options{Logs: c.Logs}, session.ID())
	if err != nil && !errors.Is(err, persistence.ErrNoLogs) {
		return fmt.Errorf("--zk-data-dir: %w", err)
	}
	if !began {
		return fmt.Errorf("--zk-data-dir %s: the ZooKeeper at %s does not write there: give its dataDir (zoo.cfg), "+
			"and its dataLogDir with --zk-log-dir if it has one", c.Dir, c.servers())
	}
	return nil
}
