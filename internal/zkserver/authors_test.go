package zkserver

import (
	"fmt"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver/history"
	"github.com/hquorum/hquorum/shim/znode"
)

// A server is cut off for so long that the log no longer has the changes that it missed. It still knows the
// sessions that began in that time, and its history does not claim to cover that time.
func TestReplaced(t *testing.T) {
	dir := t.TempDir()
	synctest.Test(t, func(t *testing.T) {
		server := memstore.NewServer(memstore.Options{})
		a := open(t, Config{History: History{Dir: dir, Age: time.Hour, Size: 1 << 30}}, server.Open("/x/", nil))
		defer a.Close()
		b := open(t, Config{Pages: Pages{Log: 1, Page: 4 << 10}}, server.Open("/x/", nil))
		defer b.Close()
		time.Sleep(5 * time.Second)
		server.BreakStreams()
		synctest.Wait()
		c := client(t, b)
		for i := range 300 {
			mustCreate(c, znode.Path(fmt.Sprintf("/%d", i)), 0)
		}
		server.Compact(server.Revision())
		time.Sleep(5 * time.Second)
		made := mustCreate(c, "/later", 0)
		time.Sleep(5 * time.Second)
		if session, address, known := a.Author(made.Czxid); !known || address == "" {
			t.Errorf("session %v at %q, known: %v", session, address, known)
		}
		if all, err := history.Runs(dir, time.Time{}); err != nil || len(all) != 2 || all[0].End != history.Failed {
			t.Errorf("%+v, %v", all, err)
		}
	})
}
