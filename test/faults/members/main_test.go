package members

import (
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/acked"
	"github.com/hquorum/hquorum/test/harness/lab"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const addressVariable = "MEMBERS_TEST_ADDRESS"

// ownAddress is the address of the lab machine on which the tests run, if any. Tests of proxies need it, because Go
// never uses a proxy for a loopback address.
var ownAddress = os.Getenv(addressVariable)

// TestMain moves the tests to a machine of their own if it can, because some need a firewall or fixed ports.
func TestMain(m *testing.M) {
	if ownAddress != "" {
		os.Exit(m.Run())
	}
	network, err := lab.New()
	if err != nil {
		os.Exit(m.Run())
	}
	err = errors.Join(runIn(network), network.Close())
	if err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func runIn(network *lab.Lab) error {
	// Fetch the tools now: the lab cannot reach the internet.
	ctx, say := context.Background(), func(line string) { fmt.Println(line) }
	_, etcdErr := peer.EtcdTool(ctx, "etcd", say)
	_, pdErr := peer.PDEtcd(ctx, say)
	machine, err := network.Add()
	err = errors.Join(err, etcdErr, pdErr, peer.EnsureProgram(ctx, say, "nft", "nftables"))
	if err != nil {
		return err
	}
	cmd := machine.Command(os.Args...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), addressVariable+"="+machine.IP), os.Stdout, os.Stderr
	return cmd.Run()
}

func needNamespace(t *testing.T) {
	t.Helper()
	if ownAddress == "" {
		suite.Lacks(t, "a network namespace, which needs Linux and root")
	}
}

func check(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func leaderOf(t *testing.T, members []*peer.Hquorum) (*peer.Hquorum, []*peer.Hquorum) {
	t.Helper()
	leader, followers, err := peer.Leader(t.Context(), members)
	check(t, err)
	return leader, followers
}

// startCounters starts a client on each member that writes continuously. Each client knows all of these members.
func startCounters(t *testing.T, at ...*peer.Hquorum) *acked.Load {
	t.Helper()
	var addresses []string
	for _, m := range at {
		addresses = append(addresses, m.Addr())
	}
	return acked.Count(t, len(at), addresses...)
}
