package liveness

import (
	"errors"
	"testing"
	"testing/synctest"

	"github.com/hquorum/hquorum/internal/storage/memstore"
)

func TestOnlyANamedParentJoinsHBase(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, q := t.Context(), serve(t, "a", memstore.NewServer(memstore.Options{}).Open("/hquorum/", nil))
		defer q.Close()
		s, _ := join(t, q)
		defer s.Close()
		unnamed := register(t, s, server("unnamed", 1))
		defer closing(t, unnamed)
		named := must(Register(ctx, s, Options{Parent: "/hbase", Server: server("named", 1)}))
		defer closing(t, named)

		must(s.Create(ctx, "/hbase/splitWAL", nil, 0, nil))
		synctest.Wait()
		if got := unnamed.State(); got.Reason != HBaseStarted || !errors.Is(got.Err, ErrHBase) {
			t.Errorf("State() = %+v; want HBaseStarted", got)
		}
		if _, err := Register(ctx, s, Options{Server: server("late", 1)}); !errors.Is(err, ErrHBase) {
			t.Errorf("Register() = %v; want ErrHBase", err)
		}
		left, _, err := s.Children(ctx, "/hbase/rs")
		if err != nil || len(left) != 1 || left[0] != named.Server().String() {
			t.Errorf("got the region servers %q, %v; want only %s", left, err, named.Server())
		}
		if err := (Draining{Client: s}).Add(ctx, named.Server()); err != nil {
			t.Errorf("Add() = %v; want nil, because draining a server of HBase needs no parent", err)
		}
	})
}
