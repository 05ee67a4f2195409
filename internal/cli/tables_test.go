package cli

import (
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
)

func TestHoldingsListCountsAndUnknowns(t *testing.T) {
	for want, n := range map[string]hbasemodel.Counts{
		"1 table, 0 namespaces, 0 peers, 2 queues with 3 WALs": {Tables: 1, Queues: 2, QueueWALs: 3},
		"0 tables, 0 namespaces, 0 queues with 0 WALs, peers unknown (not reported by the master)": {
			PeersUnknown: true,
		},
		"1 peer, tables, namespaces and queues unknown (not reported by the master)": {
			Peers: 1, TablesUnknown: true, NamespacesUnknown: true, QueuesUnknown: true,
		},
	} {
		if got := holdings(n); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
