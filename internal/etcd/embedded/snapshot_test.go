package embedded

import (
	"testing"

	"github.com/hquorum/hquorum/internal/etcd/fault"
)

// A member may crash while it sends its database, because another check has just found damage. Its data can then no
// longer be read, and the snapshot must not be completed unverified.
func TestCrashedMemberCompletesNoSnapshot(t *testing.T) {
	e, err := Start(t.Context(), Config{Dir: t.TempDir(), UnsafeNoSync: true,
		MaySend: func(*Server) bool { return true }})
	if err != nil {
		t.Fatal(err)
	}
	defer e.etcd.Close()
	completes := func() bool {
		done := make(chan bool, 1)
		go func() {
			defer close(done)
			e.etcd.GetLogger().Info(snapshotSent)
			done <- true
		}()
		return <-done
	}
	if !completes() {
		t.Error("an intact member held its snapshot back; want it completed")
	}
	e.crashes.report(fault.Crash{Reason: "the stored data is damaged"})
	if completes() {
		t.Error("a crashed member completed its snapshot; want it held back")
	}
}
