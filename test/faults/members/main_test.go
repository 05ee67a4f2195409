package members

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"testing"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
	"github.com/hquorum/hquorum/test/release/former"
)

const (
	isolatedVariable = "MEMBERS_TEST_ISOLATED"
	// ownAddress is the namespace's non-loopback address. Go never uses a proxy for a loopback address.
	ownAddress = "10.38.0.1"
)

func TestMain(m *testing.M) {
	if isolated() || exec.Command("unshare", "--net", "ip", "link").Run() != nil {
		os.Exit(m.Run())
	}
	// Fetch the tools now: the namespace has no network access.
	say := func(line string) { fmt.Println(line) }
	_, err := peer.EtcdTool(context.Background(), "etcd", say)
	_, pdErr := peer.PDEtcd(context.Background(), say)
	if err := errors.Join(err, pdErr, peer.EnsureProgram(context.Background(), say, "nft", "nftables")); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
	script := `ip link set lo up && ip address add ` + ownAddress + `/32 dev lo && exec "$@"`
	cmd := exec.Command("unshare", append([]string{"--net", "sh", "-c", script, "sh"}, os.Args...)...)
	cmd.Env, cmd.Stdout, cmd.Stderr = append(os.Environ(), isolatedVariable+"=1"), os.Stdout, os.Stderr
	if err := cmd.Run(); err != nil {
		fmt.Println(err)
		os.Exit(1)
	}
}

func isolated() bool { return os.Getenv(isolatedVariable) != "" }

func needNamespace(t *testing.T) {
	t.Helper()
	if !isolated() {
		t.Skip("SKIPPED: needs a network namespace, which needs Linux and root")
	}
}

func start(t *testing.T, n int, options peer.HquorumOptions) []*peer.Hquorum {
	t.Helper()
	members, err := peer.StartHquorumCluster(t.Context(), n, options)
	check(t, err)
	for _, m := range members {
		peer.Own(t, m)
	}
	return members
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

// count starts a client that writes all the time. At the end of the test it checks that no write
// and no session was lost.
func count(t *testing.T, at ...*peer.Hquorum) *former.Counter {
	t.Helper()
	var addresses []string
	for _, m := range at {
		addresses = append(addresses, m.Addr())
	}
	c, err := former.StartCounter(fmt.Sprint("/counter-", time.Now().UnixNano()), addresses...)
	check(t, err)
	t.Cleanup(func() { check(t, c.Stop()) })
	return c
}

func await(t *testing.T, what string, is func() bool) {
	t.Helper()
	for deadline := time.Now().Add(time.Minute); !is(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("not within a minute: %s", what)
		}
	}
}
