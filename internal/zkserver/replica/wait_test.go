package replica_test

import (
	"context"
	"errors"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/hquorum/hquorum/shim/store"
)

func TestWait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := newWorld(t)
		p := loaded(t, w)
		ctx, cancel := context.WithCancel(t.Context())
		if err := p.Wait(ctx, w.rev); err != nil {
			t.Errorf("Wait for what is there: %v", err)
		}
		var mu sync.Mutex
		ended := map[string]error{}
		wait := func(name string, f func() error) {
			go func() {
				err := f()
				mu.Lock()
				defer mu.Unlock()
				ended[name] = err
			}()
		}
		wait("3", func() error { return p.Wait(t.Context(), 3) })
		wait("4", func() error { return p.Wait(t.Context(), 4) })
		wait("given up", func() error { return p.Wait(ctx, 3) })
		wait("zxid 3", func() error { return p.WaitZxid(t.Context(), p.Zxid()+1) })
		wait("zxid 9", func() error { return p.WaitZxid(t.Context(), p.Zxid()+3) })
		expect := func(names ...string) {
			t.Helper()
			synctest.Wait()
			mu.Lock()
			defer mu.Unlock()
			for _, n := range names {
				if _, ok := ended[n]; !ok {
					t.Errorf("%q still waits", n)
				}
			}
			if len(ended) != len(names) {
				t.Errorf("ended: %v, want %q", ended, names)
			}
		}
		expect()
		cancel()
		expect("given up")
		p.see(t, w.write()) // revision 2
		expect("given up")
		w.must(p, create("/a"))
		expect("given up", "3", "zxid 3")
		p.see(t, store.Change{Revision: 5})
		expect("given up", "3", "zxid 3", "4")

		// A reload fulfils a wait for a zxid as well.
		w.rev = 5
		other := loaded(t, w)
		w.must(other, create("/b"))
		w.must(other, create("/c"))
		if err := p.Load(w.load); err != nil {
			t.Fatal(err)
		}
		expect("given up", "3", "zxid 3", "4", "zxid 9")
		for n, err := range ended {
			if (n == "given up") != errors.Is(err, context.Canceled) || n != "given up" && err != nil {
				t.Errorf("%q: %v", n, err)
			}
		}
		if err := p.WaitZxid(ctx, p.Zxid()); err != nil {
			t.Errorf("WaitZxid for the last zxid: %v", err)
		}
	})
}
