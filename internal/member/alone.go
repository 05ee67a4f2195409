package member

import (
	"context"
	"errors"
	"fmt"

	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// startAlone starts an etcd that has no port.
func startAlone(ctx context.Context, c Config, checker *integrityChecker) (*embedded.Server, error) {
	if _, err := c.Dir.Prepare(); err != nil {
		return nil, err
	}
	e, err := embedded.Start(c.etcdConfig(nil, checker))
	if err != nil {
		return nil, embedded.StartError(c.Dir.Etcd(), err)
	}
	if n := len(e.Members()); n > 1 {
		err = fmt.Errorf("%w: the data in %s belongs to one of %d members; set --members as on the others",
			fault.ErrCluster, c.Dir.Etcd(), n)
	} else {
		err = e.AwaitReady(ctx)
	}
	if err != nil {
		return nil, errors.Join(err, e.Close())
	}
	return e, nil
}
