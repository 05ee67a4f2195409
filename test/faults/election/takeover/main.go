// Command takeover measures how long nobody is in office when a master closes its
// session: from the call of Close to the moment in which the next candidate knows
// that it is the master.
//
//	go -C test run ./faults/election/takeover -rounds 20 -each 15
//
// Four candidates contend, on each ground in turn: masters that take HBase's steps
// over go-zookeeper, on ZooKeeper and on hquorum; and package election's, on
// hquorum with an etcd of its own process, on hquorum and etcd in the candidates'
// process, and on ZooKeeper. Everybody syncs to disk.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"
)

func main() {
	rounds := flag.Int("rounds", 20, "how often each ground has its turn")
	each := flag.Int("each", 15, "takeovers in a turn")
	flag.Parse()
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()
	if err := run(ctx, *rounds, *each); err != nil {
		fmt.Fprintln(os.Stderr, "takeover:", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, rounds, each int) (err error) {
	grounds, stop, err := start(ctx)
	defer func() { err = errors.Join(err, stop()) }()
	if err != nil {
		return err
	}
	took := make([][]time.Duration, len(grounds))
	for round := range rounds {
		for i, g := range grounds {
			more, err := g.turn(ctx, each)
			if err != nil {
				return fmt.Errorf("%s: %w", g.name, err)
			}
			took[i] = append(took[i], more...)
		}
		fmt.Fprintf(os.Stderr, "round %d of %d\n", round+1, rounds)
	}
	fmt.Printf("| candidates | on | takeovers | p50 ms | p95 | p99 | max |\n|---|---|--:|--:|--:|--:|--:|\n")
	for i, g := range grounds {
		t := took[i]
		slices.Sort(t)
		at := func(q float64) float64 { return t[min(int(q*float64(len(t))), len(t)-1)].Seconds() * 1000 }
		fmt.Printf("| %s | %s | %d | %.1f | %.1f | %.1f | %.1f |\n", g.kind, g.name, len(t), at(0.5), at(0.95), at(0.99), at(1))
	}
	return nil
}

// candidate stands until it is in office, and can leave it by closing its session.
type candidate interface {
	// stand connects and waits; waiting is closed when it is a backup master.
	stand(ctx context.Context, waiting chan<- struct{}) error
	// leave closes the session.
	leave()
}

// ground is where candidates contend.
type ground struct {
	kind, name string
	next       func(n int) candidate
	made       int
}

// contenders is how many there are at a time.
const contenders = 4

type won struct {
	c   candidate
	at  time.Time
	err error
}

// turn measures some takeovers. In the pauses between them whoever left comes
// back, as somebody else.
func (g *ground) turn(ctx context.Context, takeovers int) ([]time.Duration, error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Minute)
	defer cancel()
	office := make(chan won, contenders)
	running := 0
	enter := func() error {
		g.made++
		c, waiting := g.next(g.made), make(chan struct{})
		running++
		go func() {
			err := c.stand(ctx, waiting)
			office <- won{c, time.Now(), err}
		}()
		select {
		case <-waiting:
			return nil
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	for range contenders {
		if err := enter(); err != nil {
			return nil, err
		}
	}
	var out []time.Duration
	for {
		var w won
		select {
		case w = <-office:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
		running--
		if w.err != nil {
			return nil, w.err
		}
		if len(out) == takeovers { // the last ones go one after the other
			w.c.leave()
			for ; running > 0; running-- {
				w := <-office
				if w.err != nil {
					return nil, w.err
				}
				w.c.leave()
			}
			return out, nil
		}
		time.Sleep(30 * time.Millisecond) // who waits has its watch
		left := time.Now()
		go w.c.leave()
		w = <-office
		if w.err != nil {
			return nil, w.err
		}
		out = append(out, w.at.Sub(left))
		if err := enter(); err != nil {
			return nil, err
		}
		office <- w
	}
}
