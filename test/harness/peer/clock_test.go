package peer

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

func TestShiftClock(t *testing.T) {
	suite.In(t, suite.Compat)
	etcd, err := StartEtcd(context.Background(), EtcdOptions{Progress: func(line string) { t.Log(line) }})
	if err != nil {
		t.Fatal(err)
	}
	Own(t, etcd)
	for _, want := range []time.Duration{10 * time.Minute, -time.Hour, 0} {
		err := etcd.ShiftClock(want)
		if errors.Is(err, errors.ErrUnsupported) {
			suite.Lacks(t, err)
		}
		if err != nil {
			t.Fatal(err)
		}
		if got, err := ClockOf(etcd.Endpoint()); err != nil || (got-want).Abs() > 2*time.Second {
			t.Errorf("the clock is ahead by %v, %v, want %v", got, err, want)
		}
	}
}
