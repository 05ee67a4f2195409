package snapshot_test

import (
	"context"
	"errors"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
)

func TestSaveAndCheckWaitForEachOthersCopyOfTheTree(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		q := serve(t, memstore.New())
		defer q.close(t)
		served := q.server.Replica()
		try := func() (saved, checked error) {
			ctx, cancel := context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, saved = snapshot.Save(ctx, q.store, io.Discard, snapshot.Options{Served: served})
			ctx, cancel = context.WithTimeout(t.Context(), time.Second)
			defer cancel()
			_, checked = q.server.Check(ctx)
			return saved, checked
		}
		release, err := served.ReserveCopy(t.Context())
		if err != nil {
			t.Fatal(err)
		}
		saved, checked := try()
		if !errors.Is(saved, context.DeadlineExceeded) || !errors.Is(checked, context.DeadlineExceeded) {
			t.Errorf("beside another copy: Save = %v, Check = %v; want both to wait", saved, checked)
		}
		release()

		stuck, out := io.Pipe()
		defer stuck.Close()
		go func() { _, _ = snapshot.Save(t.Context(), q.store, out, snapshot.Options{Served: served}) }()
		_, _ = io.CopyN(io.Discard, stuck, 300) // the header, and a little more
		synctest.Wait()
		if saved, checked := try(); saved != nil || checked != nil {
			t.Errorf("beside a snapshot that nobody reads: Save = %v, Check = %v; want no errors", saved, checked)
		}
	})
}
