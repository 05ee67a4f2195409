package supervisor

import (
	"context"
	"os"
	"os/exec"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

// logLines receives what a part logs.
type logLines chan string

func (l logLines) Write(line []byte) (int, error) {
	l <- string(line)
	return len(line), nil
}

func newPart() (*Part, logLines) {
	log := make(logLines, 100)
	return New(zerolog.New(log)).Part("doctor"), log
}

func (l logLines) wantOneStack(t *testing.T, function string) {
	t.Helper()
	if len(l) != 1 {
		t.Fatalf("got %d lines in the log; want 1", len(l))
	}
	if line := <-l; !strings.Contains(line, function) {
		t.Errorf("logged %s; want a stack with %s", line, function)
	}
}

func wantState(t *testing.T, p *Part, want State) {
	t.Helper()
	synctest.Wait()
	want.Name = "doctor"
	if got := p.State(); got != want {
		t.Errorf("State() = %+v; want %+v", got, want)
	}
}

func explode()                     { panic(ErrPlanted) }
func freeze(until <-chan struct{}) { <-until }

func TestRunRestartsUntilTheCauseIsGone(t *testing.T) {
	for name, fail := range map[string]func(context.Context){
		"loop":  func(context.Context) { explode() },
		"Go":    func(ctx context.Context) { Go(ctx, explode) },
		"Group": func(ctx context.Context) { new(Group).Go(ctx, explode) },
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				p, log := newPart()
				began, starts := time.Now(), []float64{}
				go p.Run(t.Context(), func(ctx context.Context) {
					Go(ctx, func() { <-ctx.Done() })
					starts = append(starts, time.Since(began).Seconds())
					if len(starts) < 8 {
						fail(ctx)
					}
					<-ctx.Done()
				})
				time.Sleep(90 * time.Second)
				wantState(t, p, State{Failed: true, Panics: 7})
				time.Sleep(time.Second + probation)
				wantState(t, p, State{Panics: 7})
				if want := []float64{0, 1, 3, 7, 15, 31, 61, 91}; !slices.Equal(starts, want) {
					t.Errorf("started after %v seconds; want %v", starts, want)
				}
				log.wantOneStack(t, "explode")
			})
		})
	}
}

func TestHangIsReportedAndNotAwaited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, log := newPart()
		thaw := make(chan struct{})
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		p.Run(ctx, func(ctx context.Context) {
			defer Step(ctx)()
			freeze(thaw)
		})
		wantState(t, p, State{Failed: true, Hangs: true})
		log.wantOneStack(t, "freeze")
		close(thaw)
		wantState(t, p, State{})
	})
}

func TestCallWaitsOnceForAHang(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p, _ := newPart()
		thaw, began := make(chan struct{}), time.Now()
		var calls atomic.Int32
		f := func() int32 {
			defer freeze(thaw)
			return calls.Add(1)
		}
		for range 100 {
			if got, ok := Call(p, time.Second, f); ok || time.Since(began) != time.Second {
				t.Fatalf("Call = %d, %t after %v; want false after 1s", got, ok, time.Since(began))
			}
		}
		close(thaw)
		synctest.Wait()
		if got, ok := Call(p, time.Second, f); got != 2 || !ok {
			t.Errorf("Call after the hang = %d, %t; want 2, true", got, ok)
		}
	})
}

func TestWaitPassesAPanicOn(t *testing.T) {
	p, log := newPart()
	if p.Try(func() {
		var g Group
		g.Go(t.Context(), explode)
		g.Wait()
	}) {
		t.Error("Wait returned; want a panic")
	}
	log.wantOneStack(t, "explode")
}

func TestTryDoesNotAllocate(t *testing.T) {
	p, _ := newPart()
	if got := testing.AllocsPerRun(100, func() { p.Try(func() { _ = p.State() }) }); got != 0 {
		t.Errorf("Try made %v allocations; want 0", got)
	}
}

func TestARealPanicFailsATest(t *testing.T) {
	if os.Getenv("PANIC") != "" {
		_ = Catch(func() { panic("a real bug") })
		return
	}
	child := exec.Command(os.Args[0], "-test.run", t.Name())
	child.Env = []string{"PANIC=1"}
	if out, err := child.CombinedOutput(); err == nil || !strings.Contains(string(out), "a real bug") {
		t.Errorf("the test ended with %v and printed %q; want it to die of its panic", err, out)
	}
}

func TestOwnTestsAreRecognised(t *testing.T) {
	if !inOwnTest() {
		t.Error("inOwnTest() = false; want true, or tests would not notice a recovered panic")
	}
}
