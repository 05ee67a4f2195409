package migrate

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
	"testing/synctest"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/migrate/mirror"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/internal/zkclient/observer"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestCopyIsRetried(t *testing.T) {
	for name, row := range map[string]struct {
		options CopyOptions
		proven  bool
		results []error
	}{
		"an election":      {results: []error{io.EOF, ensemble.ErrNoLeader, nil}},
		"a lasting fault":  {results: []error{io.EOF, io.EOF, io.EOF}},
		"a missing login":  {results: []error{observer.ErrHandshakeRefused}},
		"unreadable files": {options: CopyOptions{Dir: "data"}, results: []error{datatree.ErrDamaged}},
		"a later copy":     {proven: true, results: []error{observer.ErrHandshakeRefused, io.EOF, io.EOF, io.EOF, nil}},
	} {
		results := row.results
		synctest.Test(t, func(t *testing.T) {
			attempts := 0
			join := func(context.Context, znode.Zxid) (mirror.Stream, *datatree.Tree, error) {
				attempts++
				return nil, nil, results[attempts-1]
			}
			_, _, err := row.options.retry(join, row.proven, zerolog.Nop())(t.Context(), 0)
			if want := results[len(results)-1]; !errors.Is(err, want) || attempts != len(results) {
				t.Errorf("%s: got %v after %d attempts, want %v after %d", name, err, attempts, want, len(results))
			}
		})
	}
}

// movedTxn is what a move leaves in the store.
var movedTxn = store.Txn{Ops: []store.Op{{Key: record.ReturnKey, Value: []byte("a:1")}}}

// If another server has already made the move when a server gets the turn to copy, it goes on to serve clients.
func TestFollowerServesClientsAfterAnotherServerHasMoved(t *testing.T) {
	st := memstore.New()
	defer st.Close()
	server, err := zkserver.New(t.Context(), zkserver.Config{Log: zerolog.Nop()}, st)
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	if _, err := st.Commit(t.Context(), movedTxn); err != nil {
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
func TestMoveFailsWhileTheCopyIsReplaced(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		st := memstore.New()
		defer st.Close()
		server, err := zkserver.New(t.Context(), zkserver.Config{Log: zerolog.Nop()}, st)
		if err != nil {
			t.Fatal(err)
		}
		defer server.Close()
		for _, put := range []store.Op{
			{Key: record.SourceKey, Value: record.CopySource{Servers: "a:1"}.Append(nil)},
			{Key: record.MetaKey, Value: record.Restoring{}.Append(nil)},
		} {
			if _, err := st.Commit(t.Context(), store.Txn{Ops: []store.Op{put}}); err != nil {
				t.Fatal(err)
			}
			synctest.Wait()
		}
		f := &follower{Copy: &Copy{store: st}, server: server, moves: make(chan *moveRequest)}
		f.Stage = func(context.Context) Stage { return StageOf(StageFacts{Loaded: true, Copy: true}) }
		if err := f.move(t.Context(), CutoverOptions{}, nil); err == nil ||
			!strings.Contains(err.Error(), "copied again") {
			t.Errorf("got %v; want an error that says \"copied again\"", err)
		}
	})
}
