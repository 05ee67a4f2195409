package away

import (
	"fmt"
	"strconv"
	"strings"
	"testing"
	"time"

	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/testkit/wire"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// apart starts three etcd members, and cuts the first off from the others. Clients can still reach it.
func apart(t *testing.T) (endpoints []string) {
	t.Helper()
	const size = 3
	var fronts [size]*link.Link
	var ports, cluster [size]string
	for i := range size {
		ports[i] = peer.FreeAddress(t)
		front, err := link.New(ports[i], link.Options{Source: link.EtcdMember})
		check(t, err)
		t.Cleanup(func() { check(t, front.Close()) })
		fronts[i], cluster[i] = front, fmt.Sprintf("m%d=http://%s", i, front.Addr())
	}
	members := make([]*peer.Etcd, size)
	together(t, size, func(i int) (err error) {
		members[i], err = peer.StartEtcd(t.Context(), peer.EtcdOptions{Args: []string{
			"--name", fmt.Sprintf("m%d", i), "--listen-peer-urls", "http://" + ports[i],
			"--initial-advertise-peer-urls", "http://" + fronts[i].Addr(), "--initial-cluster", strings.Join(cluster[:], ","),
		}})
		return err
	})
	for _, m := range members {
		peer.Own(t, m)
		endpoints = append(endpoints, m.Endpoint())
	}
	client, err := clientv3.New(clientv3.Config{Endpoints: endpoints[:1], DialTimeout: patience})
	check(t, err)
	defer client.Close()
	status, err := client.Status(t.Context(), endpoints[0])
	check(t, err)
	cut := hangs
	fronts[0].Set(cut)
	cut.From = strconv.FormatUint(status.Header.MemberId, 16)
	for _, other := range fronts[1:] {
		other.Set(cut)
	}
	within(t, patience, "the member knows no leader", func() bool {
		status, err := client.Status(t.Context(), endpoints[0])
		return err == nil && status.Leader == 0
	})
	return endpoints
}

// A server must start, and its clients must write, while one of three etcd members is cut off and
// reports that it has no leader.
func TestStartBesideCutOffMember(t *testing.T) {
	suite.In(t, suite.Faults, suite.Sample)
	h := startShim(t, apart(t))
	c := open(t, h.Addr(), long)
	for i := range 20 {
		start := time.Now()
		c.must(wire.Op{Code: wire.SetData, Path: "/", Version: -1})
		if took := time.Since(start); took > stall {
			t.Errorf("write %d took %v", i, took)
		}
	}
}
