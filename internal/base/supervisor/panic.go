package supervisor

import (
	"context"
	"errors"
	"fmt"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
)

// ErrPlanted is the value with which a test panics on purpose.
var ErrPlanted = errors.New("a planted panic")

// panicError is a recovered panic.
type panicError struct {
	value    any
	site     string // file:line
	stack    []byte
	recorded atomic.Bool
}

// Error leaves out the panic's value, which may contain data that the reader must not see.
func (b *panicError) Error() string {
	return "hquorum has hit a bug of its own; its log has the details"
}

// rethrown passes a panic on to another goroutine. If nothing recovers it there, the runtime prints the original stack.
type rethrown struct{ bug *panicError }

func (r rethrown) String() string { return fmt.Sprintf("%v\n\n%s", r.bug.value, r.bug.stack) }

// Catch calls f, and returns its panic as an error. That error must reach Rethrow in a goroutine of a part.
func Catch(f func()) (err error) {
	defer func() {
		switch value := recover().(type) {
		case nil:
		case rethrown:
			err = value.bug
		default:
			b := &panicError{value: value, site: panicSite(), stack: debug.Stack()}
			if cause, _ := value.(error); inOwnTest() && !errors.Is(cause, ErrPlanted) {
				go panic(rethrown{b}) // where nothing recovers it
				select {}
			}
			err = b
		}
	}()
	f()
	return nil
}

// inOwnTest reports whether this program tests a package of hquorum, rather than one of a user.
func inOwnTest() bool {
	info, known := debug.ReadBuildInfo()
	return known && strings.HasPrefix(info.Path, "github.com/hquorum/hquorum") && strings.HasSuffix(info.Path, ".test")
}

// panicSite returns the line that has panicked. The deferred function must call it directly.
func panicSite() string {
	for skip := 2; ; skip++ {
		pc, file, line, ok := runtime.Caller(skip)
		if !ok || !strings.HasPrefix(runtime.FuncForPC(pc).Name(), "runtime.") {
			return fmt.Sprintf("%s:%d", file, line)
		}
	}
}

// report fails the part to which ctx belongs, if there is one and err is a panic from Catch.
func report(ctx context.Context, err error) {
	if b, is := errors.AsType[*panicError](err); is && attemptOf(ctx) != nil {
		attemptOf(ctx).fail(b)
	}
}

// Rethrow panics in this goroutine if err is a panic from Catch.
func Rethrow(err error) {
	if b, is := errors.AsType[*panicError](err); is {
		panic(rethrown{b})
	}
}

// Try calls f, and reports whether it returned without a panic. It does not allocate.
func (p *Part) Try(f func()) bool {
	b, panicked := errors.AsType[*panicError](Catch(f))
	if panicked {
		p.record(b)
	}
	return !panicked
}

// record counts a panic, and logs it if it is the first at its site.
func (p *Part) record(b *panicError) {
	if b.recorded.Swap(true) {
		return
	}
	p.beginProbation()
	p.mu.Lock()
	alreadyLogged := p.logged[b.site]
	p.logged[b.site] = true
	p.panics++
	p.mu.Unlock()
	if !alreadyLogged {
		p.log.Error().Str("panic", fmt.Sprint(b.value)).Bytes("stack", b.stack).
			Msg("an observer has panicked; clients are not affected, but please report this bug")
	}
}

// Go runs f in a goroutine of the part to which ctx belongs. The caller must be such a goroutine too, and f must return
// when ctx ends.
func Go(ctx context.Context, f func()) {
	attemptOf(ctx).running.Go(func() { report(ctx, Catch(f)) })
}

// Group is a sync.WaitGroup that passes a panic on to the goroutine that waits. It also works outside a part.
type Group struct {
	running sync.WaitGroup
	failure atomic.Pointer[error]
}

// Go runs f in a goroutine. If ctx belongs to a part, a panic fails that part at once.
func (g *Group) Go(ctx context.Context, f func()) {
	g.running.Go(func() {
		err := Catch(f)
		if err != nil {
			g.failure.CompareAndSwap(nil, &err)
			report(ctx, err)
		}
	})
}

// Wait waits for the goroutines. It panics if one of them has, so that the caller never uses half a result.
func (g *Group) Wait() {
	g.running.Wait()
	if err := g.failure.Load(); err != nil {
		Rethrow(*err)
	}
}
