package replica

import (
	"context"
	"errors"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

// pollInterval is the time between two checks whether another server still converts the tree.
const pollInterval = 2 * time.Second

// state is what a store of build 70f9f03 reveals about the servers that use it.
type state struct {
	converted bool // the store is in the current format by now
	// The entries of these keys, if they exist. writer has a lease while another server converts the tree.
	meta, writer, clock store.KV
	sessions            []store.LeaseID
}

// compares returns conditions that hold as long as meta, writer and clock are unchanged.
func (s *state) compares() []store.Compare {
	return []store.Compare{
		{Key: record.MetaKey, ModRevision: s.meta.ModRevision},
		{Key: record.WriterKey, ModRevision: s.writer.ModRevision},
		{Key: record.ClockKey, ModRevision: s.clock.ModRevision},
	}
}

// errStopLoad ends a Load early.
var errStopLoad = errors.New("seen")

func readState(ctx context.Context, st store.Store) (*state, error) {
	s := &state{}
	_, err := st.Load(ctx, func(kv store.KV) error {
		switch kind, _, id := record.ParseKey(string(kv.Key)); kind {
		case record.KindMeta:
			s.meta = kv
		case record.KindWriter:
			s.writer = kv
		case record.KindClock:
			s.clock = kv
		case record.KindSession:
			s.sessions = append(s.sessions, store.LeaseID(id))
		case record.KindNode: // these keys sort last
			return errStopLoad
		default:
		}
		return nil
	})
	if err != nil && !errors.Is(err, errStopLoad) {
		return nil, err
	}
	format, err := record.FormatOf(s.meta.Value)
	s.converted = format == record.Format
	return s, err
}

// await waits until no other server converts the tree. It keeps the sessions alive in the meantime.
func await(ctx context.Context, o Format1Options) (*state, error) {
	for {
		s, err := readState(ctx, o.Store)
		switch {
		case store.Unanswered(err) && timeouts.Sleep(ctx, pollInterval) == nil:
			continue
		case err != nil || s.converted || s.writer.Lease == 0:
			return s, err
		}
		o.Starting("another server is converting the data of build 70f9f03")
		_, _ = o.Store.Renew(ctx, s.sessions) // the next round retries
		if err := timeouts.Sleep(ctx, pollInterval); err != nil {
			return nil, err
		}
	}
}
