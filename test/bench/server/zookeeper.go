package server

import (
	"context"
	"errors"
	"os"
	"strings"

	"github.com/hquorum/hquorum/test/harness/peer"
)

func startZooKeeper(ctx context.Context, progress peer.Progress) (s *Server, err error) {
	err = withWholeJVM(func() error {
		z, err := peer.StartZooKeeper(ctx, zooKeeperOptions(progress))
		if err == nil {
			s = of(ZooKeeper, z)
		}
		return err
	})
	return s, err
}

func startEnsemble(ctx context.Context, places []peer.Place, progress peer.Progress) (s *Server, err error) {
	err = withWholeJVM(func() error {
		options := zooKeeperOptions(progress)
		options.Places = places
		all, err := peer.StartZooKeeperEnsemble(ctx, quorumSize, options)
		if err == nil {
			s = of(Ensemble, all...)
		}
		return err
	})
	return s, err
}

func zooKeeperOptions(progress peer.Progress) peer.ZooKeeperOptions {
	return peer.ZooKeeperOptions{Fsync: true, HeapMB: 1024, Progress: progress}
}

// withWholeJVM has start start a ZooKeeper as its own scripts do: with both
// compilers and the collector that the JVM chooses. Package peer asks for a small
// JVM, quick to start, whose peak is a third lower; what is in _JAVA_OPTIONS comes
// after the arguments and takes that back.
func withWholeJVM(start func() error) error {
	const variable = "_JAVA_OPTIONS"
	before, had := os.LookupEnv(variable)
	if err := os.Setenv(variable, strings.TrimSpace(before+" -XX:-UseSerialGC -XX:+UseG1GC -XX:TieredStopAtLevel=4")); err != nil {
		return err
	}
	err := start()
	if had {
		return errors.Join(err, os.Setenv(variable, before))
	}
	return errors.Join(err, os.Unsetenv(variable))
}
