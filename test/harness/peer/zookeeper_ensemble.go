package peer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"sync"
)

// StartZooKeeperEnsemble starts servers that form one ensemble, each with the same options, and waits until all serve.
// ctx bounds the start only.
func StartZooKeeperEnsemble(ctx context.Context, servers int, options ZooKeeperOptions) ([]*ZooKeeper, error) {
	config := map[string]string{"initLimit": "10", "syncLimit": "5"} // ticks, as in ZooKeeper's sample
	maps.Copy(config, options.Config)
	places := placesOr(options.Places, servers, Place{"127.0.0.1", options.Enter})
	for i, place := range places {
		member, err := FreePort()
		if err != nil {
			return nil, err
		}
		election, err := FreePort()
		if err != nil {
			return nil, err
		}
		config[fmt.Sprintf("server.%d", i+1)] = fmt.Sprintf("%s:%d:%d", place.IP, member, election)
	}
	all, failed := make([]*ZooKeeper, servers), make([]error, servers)
	var starting sync.WaitGroup
	for i, place := range places {
		own := options
		own.Config, own.ID, own.Enter = map[string]string{"clientPortAddress": place.IP}, i+1, place.Enter
		maps.Copy(own.Config, config)
		starting.Go(func() { all[i], failed[i] = StartZooKeeper(ctx, own) })
	}
	starting.Wait()
	err := errors.Join(failed...)
	if err == nil {
		return all, nil
	}
	for _, z := range all {
		if z != nil {
			err = errors.Join(err, z.Stop())
		}
	}
	return nil, err
}
