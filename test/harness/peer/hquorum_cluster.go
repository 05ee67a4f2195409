package peer

import (
	"cmp"
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"
)

// StartHquorumCluster starts hquorum servers whose embedded etcd members form a cluster, and waits until all of
// them serve. It starts them concurrently, because none serves until all have met. ctx bounds only the start.
func StartHquorumCluster(ctx context.Context, members int, options HquorumOptions) ([]*Hquorum, error) {
	var cluster []string
	for i, place := range placesOr(options.Places, members, Place{IP: cmp.Or(options.Host, "127.0.0.1")}) {
		port, err := FreePort()
		if err != nil {
			return nil, err
		}
		cluster = append(cluster, fmt.Sprintf("n%d=%s", i, net.JoinHostPort(place.IP, strconv.Itoa(port))))
	}
	flag, list := "--members", strings.Join(cluster, ",")
	if options.Static {
		flag, list = "--initial-cluster", strings.ReplaceAll(list, "=", "=http://")
	} else if options.Secret == nil {
		options.Secret = []byte(rand.Text() + rand.Text())
	}
	return startHquorums(ctx, members, options, func(i int) []string {
		return []string{"--name", fmt.Sprintf("n%d", i), flag, list}
	})
}

// StartHquorums concurrently starts hquorum servers that share one etcd, and waits until all of
// them serve. ctx bounds only the start.
func StartHquorums(ctx context.Context, servers int, options HquorumOptions) ([]*Hquorum, error) {
	return startHquorums(ctx, servers, options, func(int) []string { return nil })
}

func startHquorums(ctx context.Context, servers int, options HquorumOptions, args func(i int) []string) ([]*Hquorum, error) {
	all, failed := make([]*Hquorum, servers), make([]error, servers)
	var starting sync.WaitGroup
	for i, place := range placesOr(options.Places, servers, Place{options.Host, options.Enter}) {
		own := options
		own.Host, own.Enter = place.IP, place.Enter
		own.Args = slices.Concat(options.Args, args(i))
		if i < len(options.Join) { // it replaces one of the ZooKeeper servers
			own.Addr = options.Join[i]
		}
		if options.Each != nil {
			options.Each(i, &own)
		}
		starting.Go(func() { all[i], failed[i] = StartHquorum(ctx, own) })
	}
	starting.Wait()
	err := errors.Join(failed...)
	if err == nil {
		return all, nil
	}
	for _, h := range all {
		if h != nil {
			err = errors.Join(err, h.Stop())
		}
	}
	return nil, err
}

// Members returns the output of `hquorum member list` on this server.
func (h *Hquorum) Members(ctx context.Context) (Cluster, error) {
	var c Cluster
	out, err := exec.CommandContext(ctx, h.Binary(), "member", "list", "-o", "json", "--data-dir", h.DataDir()).Output()
	if err == nil {
		err = json.Unmarshal(out, &c)
	}
	return c, err
}

// Cluster is the state of an embedded cluster.
type Cluster struct {
	Term    uint64 `json:"raftTerm"`
	Members []struct {
		Name                           string
		PeerURLs                       []string
		Learner, Leader, Self, Answers bool
	}
}

// Leader waits until one member is the leader and all members vote and answer. It returns the leader and the followers.
func Leader(ctx context.Context, members []*Hquorum) (leader *Hquorum, followers []*Hquorum, err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	for ; ctx.Err() == nil; time.Sleep(50 * time.Millisecond) {
		c, _ := members[0].Members(ctx) // it may be starting
		at, whole := -1, len(c.Members) == len(members)
		for _, m := range c.Members {
			if whole = whole && m.Answers && !m.Learner; m.Leader {
				at = slices.IndexFunc(members, func(h *Hquorum) bool { return h.Option("--name") == m.Name })
			}
		}
		if whole && at >= 0 {
			return members[at], slices.Delete(slices.Clone(members), at, at+1), nil
		}
	}
	return nil, nil, fmt.Errorf("no whole quorum with a leader: %w", ctx.Err())
}

// SwitchToSecret replaces --initial-cluster with --members and a secret, calls restart to restart
// the members, and waits until all their peer ports are encrypted.
func SwitchToSecret(ctx context.Context, members []*Hquorum, restart func() error) error {
	secret := []byte(rand.Text() + rand.Text())
	for _, m := range members {
		list, file := strings.ReplaceAll(m.Option("--initial-cluster"), "http://", ""), filepath.Join(m.Dir, "secret")
		if err := os.WriteFile(file, secret, 0o600); err != nil {
			return err
		}
		m.Drop("--initial-cluster")
		m.Replace(m.Binary(), "--members", list, "--secret-file", file)
	}
	if err := restart(); err != nil {
		return err
	}
	return members[0].awaitReady(ctx, time.Minute, func() bool {
		c, _ := members[0].Members(ctx) // no members after an error
		return strings.Count(fmt.Sprint(c), "https://") == len(members)
	})
}
