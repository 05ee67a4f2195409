package zkserver

import (
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/shim/znode"
)

// An exit reaches all servers, outlives them, and is deleted with its departure.
func TestRecordExits(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		backend := memstore.NewServer(memstore.Options{})
		start := func(id string) *Server {
			return open(t, Config{ID: id, Noted: underRS, KeepDepartures: 5 * time.Minute}, backend.Open("/x/", nil))
		}
		servers := []*Server{start("a"), start("b"), start("c")}
		c := client(t, servers[0])
		mustCreate(c, "/hbase", 0)
		mustCreate(c, "/hbase/rs", 0)
		mustCreate(c, "/hbase/rs/x", znode.ModeEphemeral)
		remove(c, "/hbase/rs/x")
		var told []*diary
		for _, s := range servers {
			told = append(told, follow(t, s, hbase))
		}
		want := told[1].last(t)
		want.Exit, want.AbortReason = "aborted", "IOE in log roller"
		if err := servers[1].RecordExits(t.Context(), []Departure{want}); err != nil {
			t.Fatal(err)
		}
		for i, s := range servers {
			if got := told[i].last(t); got != want {
				t.Errorf("server %d reported %+v; want %+v", i, got, want)
			}
			s.Close()
		}

		restarted := start("d")
		defer restarted.Close()
		mustCreate(client(t, restarted), "/writer", 0)
		time.Sleep(3 * time.Minute)
		if got := follow(t, restarted, hbase).last(t); got != want {
			t.Errorf("after a restart, got %+v; want %+v", got, want)
		}
		time.Sleep(4 * time.Minute)
		if got := exits.Names(restarted.notes); len(got) > 0 {
			t.Errorf("got the notes %v after their departure was forgotten; want none", got)
		}
	})
}
