package migrate

import (
	"context"
	"errors"
	"fmt"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient"
)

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
		log.Warn().Err(err).Msg("the ZooKeeper does not answer, so hquorum cannot check that --zk-data-dir is its data directory")
		return nil
	case err != nil:
		return fmt.Errorf("%w; if the ZooKeeper has stopped for good, use `hquorum import`", err)
	}
	session, err := zkclient.Connect(ctx, c.Client)
	if err != nil {
		return fmt.Errorf("--zk %s: %w", c.servers(), err)
	}
	defer session.Close()
	began, err := persistence.Began(c.Dir, persistence.Options{Logs: c.Logs}, session.ID())
	if err != nil && !errors.Is(err, persistence.ErrNoLogs) {
		return fmt.Errorf("--zk-data-dir: %w", err)
	}
	if !began {
		return fmt.Errorf("--zk-data-dir %s: the ZooKeeper at %s does not write there: give its dataDir (zoo.cfg), "+
			"and its dataLogDir with --zk-log-dir if it has one", c.Dir, c.servers())
	}
	return nil
}
