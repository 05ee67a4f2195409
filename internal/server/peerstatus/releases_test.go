package peerstatus

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

func TestRegistrationProvesAnOldRelease(t *testing.T) {
	const numbered, unnumbered = "b/1 7 6s 1", "b/1 7 6s"
	for name, c := range map[string]struct {
		value   string
		lease   store.LeaseID
		refused bool
	}{
		"1.3.0":           {unnumbered, 7, true},
		"1.7.0":           {numbered, 7, false},
		"without a lease": {unnumbered, 0, false},
	} {
		server := memstore.NewServer(memstore.Options{})
		st, meta := server.Open("/x/", nil), server.Open("/x/"+record.MetaPrefix, nil)
		if _, err := st.Grant(t.Context(), 7, time.Hour); err != nil {
			t.Fatal(err)
		}
		put := store.Op{Key: store.Key(record.ServerKey("b")), Value: []byte(c.value), Lease: c.lease}
		if _, err := st.Commit(t.Context(), store.Txn{Ops: []store.Op{put}}); err != nil {
			t.Fatal(err)
		}
		got, err := TooOld(t.Context(), meta, "a", nil)
		if err != nil || (got != "") != c.refused || c.refused && !strings.Contains(got, "to 1.7.0 first") {
			t.Errorf("%s: TooOld = %q, %v; want a refusal with advice: %t", name, got, err, c.refused)
		}
	}
}
