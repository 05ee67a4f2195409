package migrate

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
)

// moved is what a move leaves in the store.
var moved = store.Txn{Ops: []store.Op{{Key: record.ReturnKey, Value: []byte("a:1")}}}

// If another server has already made the move when a server gets the turn to copy, it goes on to serve clients.
func TestCopyOfWhatHasMoved(t *testing.T) {
	st := memstore.New()
	defer st.Close()
	server, err := zkserver.New(t.Context(), zkserver.Config{Log: zerolog.Nop()}, st)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if _, err := st.Commit(t.Context(), moved); err != nil {
		t.Fatal(err)
	}
	opened := 0
	open := func(context.Context, func(error)) { opened++ }
	f := &follower{Copy: &Copy{store: st}, server: server, Host: Host{Open: open}, log: zerolog.Nop()}
	if err := f.copy(t.Context()); err != nil {
		t.Error(err)
	}
	if err := f.run(t.Context()); err != nil || opened != 1 {
		t.Errorf("clients are served %d times: %v", opened, err)
	}
}

// A request to move fails at once while the copy is being replaced.
func TestMoveWhileCopied(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		server, err := zkserver.New(t.Context(), zkserver.Config{Log: zerolog.Nop()}, st)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		for _, put := range []store.Op{
			{Key: record.SourceKey, Value: record.CopySource{Servers: "a:1"}.Append(nil)}, {Key: record.MetaKey, Value: record.Restoring{}.Append(nil)},
		} {
			if _, err := st.Commit(t.Context(), store.Txn{Ops: []store.Op{put}}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		f := &follower{Copy: &Copy{store: st}, server: server, moves: make(chan *moveRequest)}
		f.Stage = func(context.Context) Stage { return StageOf(StageFacts{Loaded: true, Copy: true}) }
		if err := f.move(t.Context(), CutoverOptions{}, nil); err == nil || !strings.Contains(err.Error(), "copied again") {
			t.Errorf("%v", err)
		}
	})
}
