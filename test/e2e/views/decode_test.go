package views

import (
	"context"
	"errors"
	"path/filepath"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/testkit/poll"
)

// allDecodes fails unless everything that HBase has written decodes. It replays the member's history, because a
// client would miss short-lived values.
func (d *day) allDecodes() {
	d.flushHistory()
	history, err := replay.New(replay.Options{Dir: filepath.Join(d.member.DataDir(), "history"), Roots: []string{parent}})
	d.must(err)
	sink := &decoder{Sink: hbasemodel.New(hbasemodel.Options{}), t: d.t, empty: map[string]bool{}}
	ctx, cancel := context.WithCancel(d.t.Context())
	ended := make(chan error, 1)
	go func() { ended <- history.Follow(ctx, sink) }()
	defer cancel()
	poll.Until(d.t, patience, "the end of the history", history.There)
	cancel()
	err = <-ended
	if !errors.Is(err, context.Canceled) || !sink.sawDropped || len(sink.empty) > 0 {
		d.t.Errorf("the replay ended with %v, saw the dropped table: %v, and left empty: %v; want %v, true and none",
			err, sink.sawDropped, sink.empty, context.Canceled)
	}
}

// decoder is a sink that decodes every value.
type decoder struct {
	hbasemodel.Sink
	t          *testing.T
	empty      map[string]bool // znodes of tables and namespaces, which HBase creates first and then writes
	sawDropped bool            // shows that the replay includes znodes that are long gone
}

func (d *decoder) Put(n hbasemodel.Znode) {
	delete(d.empty, n.Path)
	d.sawDropped = d.sawDropped || n.Path == parent+"/table/made"
	switch v := znodes.Decode(strings.TrimPrefix(n.Path, parent+"/"), n.Data); {
	case n.Path == parent, v.Err == nil && v.Kind != znodes.KindUnknown:
	case n.Stat.Version == 0 && len(n.Data) == 0 &&
		(v.Kind == znodes.KindTable || v.Kind == znodes.KindNamespace):
		d.empty[n.Path] = true
	default:
		d.t.Errorf("version %d of %s decodes as %s, %v; want a known kind", n.Stat.Version, n.Path, v.Kind, v.Err)
	}
}

func (d *decoder) Delete(path string, _ int64) { delete(d.empty, path) }
