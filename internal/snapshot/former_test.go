package snapshot_test

import (
	"bytes"
	"os"
	"testing"
	"testing/synctest"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// format1 is what the first build that saved snapshots made, with every kind of record
// that they have. It is never made anew: whoever changes a format adds a file beside it.
func format1(t *testing.T) []byte {
	t.Helper()
	file, err := os.ReadFile("testdata/format-1.snap")
	if err != nil {
		t.Fatal(err)
	}
	return file
}

// TestFormerRecords: no record of a former build is unreadable.
func TestFormerRecords(t *testing.T) {
	decode := map[record.Kind]func([]byte) error{
		record.KindNode:      func(b []byte) error { _, err := record.DecodeNode(b); return err },
		record.KindCounter:   func(b []byte) error { _, err := record.DecodeCounter(b); return err },
		record.KindSession:   func(b []byte) error { _, err := record.DecodeSession(b); return err },
		record.KindMeta:      func(b []byte) error { _, err := record.DecodeMeta(b); return err },
		record.KindClock:     func(b []byte) error { _, err := record.DecodeClock(b); return err },
		record.KindArrival:   func(b []byte) error { _, err := record.DecodeArrival(b); return err },
		record.KindDeparture: func(b []byte) error { _, err := record.DecodeDeparture(b); return err },
	}
	missing := map[record.Kind]bool{}
	for kind := range decode {
		missing[kind] = true
	}
	if _, err := snapshot.Read(bytes.NewReader(format1(t)), func(r snapshot.Record) error {
		kind, _, _ := record.ParseKey(r.Key)
		if decode[kind] == nil {
			t.Errorf("%s is of no kind", r.Key)
		} else if err := decode[kind](r.Value); err != nil {
			t.Errorf("%s: %v", r.Key, err)
		}
		delete(missing, kind)
		return nil
	}); err != nil || len(missing) > 0 {
		t.Errorf("%v; kinds that are missing: %v", err, missing)
	}
}

// TestFormerSnapshot: it is restored, and its quorum goes on where it was.
func TestFormerSnapshot(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := other()
		if r := restore(t, st, format1(t), snapshot.RestoreOptions{KeepSessions: true}); r.Sessions != 1 || r.Ephemerals != 1 {
			t.Errorf("%+v", r)
		}
		q := serve(t, st)
		defer q.close(t)
		c := connect(t, pointTo(q))
		defer c.Close()
		for p, want := range map[znode.Path]string{"/jobs/job-0000000001": "again", "/hbase/rs/alive,16020,1": "here"} {
			if data, _, err := c.Get(t.Context(), p, false); err != nil || string(data) != want {
				t.Errorf("%s: %q, %v", p, data, err)
			}
		}
		if p := create(t, c, "/jobs/job-", znode.ModePersistentSequential); p != "/jobs/job-0000000002" {
			t.Errorf("the next sequential name is %s", p)
		}
	})
}
