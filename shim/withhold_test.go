package shim

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/shim/store/mem"
)

func TestWithheldTreeIsNotServed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s, why := open(t, Config{NoReadOnly: true}, mem.New()), errors.New("its tree differs")
		defer s.Close()
		c := client(t, s)
		s.Parts().Withhold(why)
		c.Closed()
		time.Sleep(time.Minute)
		if err := s.Health(); !errors.Is(err, why) {
			t.Errorf("while it is withheld, Health() = %v; want %v", err, why)
		}
		s.Parts().Withhold(nil)
		time.Sleep(time.Second)
		if err := s.Health(); err != nil {
			t.Errorf("afterwards, Health() = %v; want nil", err)
		}
	})
}
