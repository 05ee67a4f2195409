package zkserver

import (
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

// TestAdvertisedIsAdmitted compares what a server says with what a client gets, under each combination of troubles.
func TestAdvertisedIsAdmitted(t *testing.T) {
	why := errors.New("a cause")
	troubles := []func(*Server, *memstore.Server){
		func(s *Server, _ *memstore.Server) { s.StepAside(why) },
		func(s *Server, _ *memstore.Server) { s.Withhold(why) },
		func(s *Server, _ *memstore.Server) { s.retire(why) },
		func(_ *Server, store *memstore.Server) { store.SetDown(true) },
	}
	seen := map[string]bool{}
	for set := range 2 << len(troubles) {
		synctest.Test(t, func(t *testing.T) {
			store := memstore.NewServer(memstore.Options{})
			s := open(t, Config{Whitelist: []string{"*"}, NoReadOnly: set>>len(troubles) == 1}, store.Open("/x/", nil))
			defer s.Close()
			for i, cause := range troubles {
				if set>>i&1 == 1 {
					cause(s, store)
				}
			}
			time.Sleep(2 * s.limits.Silence)
			_, session, admitted := connect(t, s, proto.ConnectRequest{})
			_, verdict := s.words.Health()
			isro := word(t, s, "isro")
			seen[isro] = true
			said := fmt.Sprint(isro != "null", strings.Contains(word(t, s, "srvr"), "Mode: "),
				isro == "ro", strings.Contains(verdict, "read-only"))
			if want := fmt.Sprint(admitted, admitted, session.ReadOnly, session.ReadOnly); said != want {
				t.Errorf("troubles %05b: isro, srvr, isro and /readyz say %s; the client got %s", set, said, want)
			}
		})
	}
	if len(seen) != 3 {
		t.Errorf("isro has said %v; want rw, ro and null", seen)
	}
}
