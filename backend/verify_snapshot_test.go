package backend

import (
	"path/filepath"
	"testing"

	"github.com/rs/zerolog"
	"go.uber.org/zap"
)

// A member may crash while it sends its database, because another check has just found damage. Its data can then no
// longer be read, and the snapshot must not be completed unverified.
func TestCrashedMemberCompletesNoSnapshot(t *testing.T) {
	c := EmbeddedConfig{Dir: t.TempDir(), UnsafeNoSync: true, Log: zerolog.Nop()}
	e, err := startAlone(t.Context(), c, filepath.Join(c.Dir, "etcd"))
	if err != nil {
		t.Fatal(err)
	}
	defer e.Etcd.Close()
	completes := func() bool {
		done := make(chan bool, 1)
		go func() {
			defer close(done)
			zap.New(e.checker).Info(snapshotSent)
			done <- true
		}()
		return <-done
	}
	if !completes() {
		t.Error("an intact member held its snapshot back; want it completed")
	}
	e.crashes.report(crash{reason: "the stored data is damaged"})
	if completes() {
		t.Error("a crashed member completed its snapshot; want it held back")
	}
}
