package hquorum_test

import (
	"fmt"
	"testing"

	"github.com/go-zookeeper/zk"
	clientv3 "go.etcd.io/etcd/client/v3"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/quorum"
)

// With a journal, etcd lags behind the responses to clients. It must never lag on which master is active, because Go
// masters compare that key in their transactions.
func TestFenceBehindJournal(t *testing.T) {
	q := start(t, hquorum.Options{})
	s := must[*quorum.Session](t)(q.Session(t.Context()))
	defer s.Close()
	create := func(path string, flags int32) {
		t.Helper()
		must[string](t)(s.Create(t.Context(), path, nil, flags, zk.WorldACL(zk.PermAll)))
	}
	stored := func(prefix string) int64 {
		t.Helper()
		return must[*clientv3.GetResponse](t)(q.Etcd().Get(t.Context(), "/hquorum/"+prefix, clientv3.WithPrefix(), clientv3.WithCountOnly())).Count
	}
	create("/hbase", 0)
	written := stored("l/")
	for i := range 20 {
		for k := range 5 {
			create(fmt.Sprintf("/%d-%d", i, k), 0)
		}
		create("/hbase/master", zk.FlagEphemeral)
		if n := stored("o/hbase/master/"); n != 1 {
			t.Fatalf("term %d: etcd has %d masters", i, n)
		}
		create(fmt.Sprintf("/%d", i), 0)
		if err := s.Delete(t.Context(), "/hbase/master", -1); err != nil {
			t.Fatal(err)
		}
		if n := stored("o/hbase/master/"); n != 0 {
			t.Fatalf("after term %d etcd has %d masters", i, n)
		}
	}
	if n := stored("l/") - written; n > 100 {
		t.Errorf("etcd has %d records of 160 writes: the journal is not used", n)
	}
}
