package zkserver

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
)

func TestWithheldTreeIsNotServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, why := open(t, Config{}, memstore.New()), errors.New("its tree differs")
		defer s.Close()
		c := client(t, s)
		s.Withhold(why)
		c.Closed()
		time.Sleep(time.Minute)
		if err := s.Health(); !errors.Is(err, why) {
			t.Errorf("while it is withheld, Health() = %v; want %v", err, why)
		}
		request := proto.ConnectRequest{Timeout: 10000, HasReadOnly: true, ReadOnly: true}
		if got, ok := dial(t, s).Handshake(request); ok {
			t.Errorf("a read-only client got %+v; want no session", got)
		}
		s.Withhold(nil)
		time.Sleep(time.Second)
		if err := s.Health(); err != nil {
			t.Errorf("afterwards, Health() = %v; want nil", err)
		}
	})
}

func TestWithheldServerLeavesItsSessionsToTheOthers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ann, bob := neighbours(t)
		defer ann.Close()
		defer bob.Close()
		silent := holder(t, bob.Server, 10*time.Second)
		bob.Withhold(errors.New("its tree differs"))
		silent.Closed()
		time.Sleep(7 * time.Second)
		if got := ann.replica.Servers(); len(got) != 1 {
			t.Errorf("got the servers %v; want only ann", got)
		}
		wantLock(t, ann.Server, "while its client may move", true)
		time.Sleep(10 * time.Second)
		wantLock(t, ann.Server, "after its timeout", false)
		bob.Withhold(nil)
		time.Sleep(time.Second)
		mustCreate(client(t, bob.Server), "/back", 0)
	})
}
