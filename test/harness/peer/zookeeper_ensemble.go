package peer

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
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

// LeanZooKeeper returns a command that runs a ZooKeeper with as little CPU time as possible, once the name of its
// zoo.cfg is appended. version is as in ZooKeeperOptions. The first call on a machine archives the server's classes.
func LeanZooKeeper(t testing.TB, version string) []string {
	t.Helper()
	options := ZooKeeperOptions{Version: version, Properties: map[string]string{
		"zookeeper.preAllocSize": "64", "zookeeper.nio.numWorkerThreads": "1",
		"zookeeper.commitProcessor.numWorkerThreads": "0", "org.slf4j.simpleLogger.defaultLogLevel": "error",
	}}
	classpath, err := Classpath(t.Context(), strings.TrimSuffix("zookeeper-"+version, "-"), nil)
	Need(t, err)
	archive, err := openClassArchive(t.Context(), classpath, t.TempDir())
	Need(t, err)
	if archive.lists != "" {
		options.Enter = []string{"env", "JAVA_TOOL_OPTIONS=" + archive.flags()[0]}
		servers, err := StartZooKeeperEnsemble(t.Context(), 2, options)
		Need(t, err)
		Need(t, errors.Join(servers[0].Stop(), servers[1].Stop(), archive.write(t.Context(), nil)))
		archive.lists = ""
	}
	java := []string{"java", "-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-XX:-UsePerfData",
		"-XX:CompileThresholdScaling=10", "-XX:ActiveProcessorCount=1", "-Djdk.net.hosts.file=/etc/hosts"}
	return slices.Concat(java, archive.flags(), options.properties(),
		[]string{"-cp", classpath, "org.apache.zookeeper.server.quorum.QuorumPeerMain"})
}
