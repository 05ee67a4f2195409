package hbasemodel

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/zk/hosts"
)

// attempts is a source whose Follow returns at once, each time with the next of its errors. For a nil error it first
// sends the tree. After the last one it cancels ctx.
type attempts struct {
	errs []error
	end  context.CancelFunc
}

func (a *attempts) Follow(ctx context.Context, sink Sink) error {
	if len(a.errs) == 0 {
		a.end()
		return ctx.Err()
	}
	err := a.errs[0]
	a.errs = a.errs[1:]
	if err == nil {
		sink.Reset()
		sink.Ready(1, time.Now())
	}
	return err
}

// Follow reports each failed attempt and Pursue each outage. Both stop when ctx ends.
func TestFollowReportsEachFailureAndPursueEachOutage(t *testing.T) {
	refused := errors.New("refused")
	for name, row := range map[string]struct {
		follow func(ctx context.Context, source Source, report func(...any))
		want   []string
	}{
		"Follow": {func(ctx context.Context, source Source, report func(...any)) {
			Follow(ctx, source, New(Options{}), func(why error, began bool) { report(why, began) })
		}, []string{"refused true", "refused false", "the stream of changes ended true", "refused false"}},
		"Pursue": {func(ctx context.Context, source Source, report func(...any)) {
			Pursue(ctx, source, New(Options{}), func(why error) { report(why) })
		}, []string{"refused", "the stream of changes ended"}},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			begun, reported := time.Now(), []string{}
			row.follow(ctx, &attempts{[]error{refused, refused, nil, refused}, cancel}, func(what ...any) {
				reported = append(reported, fmt.Sprint(what...))
			})
			if took := time.Since(begun); !slices.Equal(reported, row.want) || took != 4*followRetryDelay {
				t.Errorf("%s told %q in %v", name, reported, took)
			}
		})
	}
}

func TestOutagesAreEvents(t *testing.T) {
	refused, lost := errors.New("refused"), hosts.ErrLost
	for _, c := range []struct {
		name string
		errs []error // nil sends the tree, and then fails
		want string
	}{
		{"two outages", []error{refused, refused, nil, refused},
			"view-lost: refused; view-restored: ; view-lost: the stream of changes ended; "},
		{"one lost connection", []error{lost}, ""},
		{"two lost connections", []error{lost, lost}, "view-lost: " + lost.Error() + "; "},
	} {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			m := New(Options{})
			Pursue(ctx, &attempts{c.errs, cancel}, struct{ *Model }{m}, func(error) {})
			nothingListed := Visitor{Listed: func(string) bool { return false }}
			for _, reader := range []*Model{m, m.Public(nothingListed)} {
				got := ""
				for _, e := range reader.Events(0, 10).Events {
					got += fmt.Sprint(e.Kind, ": ", e.Note, "; ")
				}
				if got != c.want || (reader.Away() == nil) != (c.want == "") {
					t.Errorf("%s: got the events %q, and Away() = %v; want %q", c.name, got, reader.Away(), c.want)
				}
			}
		})
	}
}
