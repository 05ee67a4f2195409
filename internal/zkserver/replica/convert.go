package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

// This file converts a store from format 1, in which build 70f9f03 kept one key per znode, to the current format.
//
// The old tree stays intact until the last step, which is a single transaction. Each attempt deletes the leftovers of
// an unfinished one. Several servers may try at once: one converts, and the others find its tree. All servers of build
// 70f9f03 must be stopped first. If one writes anyway, the conversion starts again.
//
// The functions may be called from any goroutine, and start no goroutine that outlives them.

const (
	// claimTimeout is how long after a converting server has died another one may take over.
	claimTimeout = 6 * time.Second
	// logInterval is the time between two progress lines in the log.
	logInterval = 5 * time.Second
	// keysPerReport is how many keys are read between two progress reports.
	keysPerReport = 10_000
)

// Format1Options configures a conversion. All fields except Floor are required.
type Format1Options struct {
	Store store.Store
	Log   zerolog.Logger
	// Server names this process among those that share the store.
	Server string
	// Floor is a lower bound: all new zxids are above it.
	Floor znode.Zxid
	// Starting is called with a description of what the conversion is doing or waiting for.
	Starting func(what string)
}

// conversion is one attempt to convert the tree.
type conversion struct {
	Format1Options
	// compares hold as long as this server has the claim, and no server of build 70f9f03 has started or
	// written. Such a server compares record.WriterKey in each write, and writes record.ClockKey when it
	// starts.
	compares []store.Compare
	loggedAt time.Time
}

// ConvertFormat1 attempts to convert the tree. The caller must check the format again afterwards, because another
// server may have been faster, or may have written in the meantime.
func ConvertFormat1(ctx context.Context, o Format1Options) error {
	found, err := awaitOtherConversion(ctx, o)
	if err != nil || found.converted {
		return err
	}
	me := record.Writer{ID: o.Server}.Append(nil)
	rev, release, err := store.Claim(ctx, o.Store, claimTimeout, found.compares(), record.WriterKey, me)
	if errors.Is(err, store.ErrConflict) {
		return nil
	}
	if err != nil {
		return err
	}
	defer release()
	found.writer.ModRevision = rev
	c := conversion{Format1Options: o, compares: found.compares(), loggedAt: time.Now()}
	return c.run(ctx)
}

func (c *conversion) run(ctx context.Context) error {
	c.Log.Info().Msg("converting the data of build 70f9f03")
	began := time.Now()
	image, err := c.read(ctx)
	if err != nil {
		return err
	}
	made, err := image.Write(ctx, c.Store, c.compares, c.Floor, func() {
		c.reportProgress(fmt.Sprintf("%d %% written", image.PercentDone()))
	})
	switch {
	case err != nil:
		return err
	case !made:
		c.Log.Info().Msg("the data changed in the meantime: reading it again")
	default:
		c.Log.Info().Int("znodes", image.Znodes()).Dur("took", time.Since(began)).Msg("the data is converted")
		c.Starting("loading the data")
	}
	return nil
}

// reportProgress passes progress to Starting, and logs it at most once per logInterval.
func (c *conversion) reportProgress(progress string) {
	c.Starting("converting the data of build 70f9f03: " + progress)
	if time.Since(c.loggedAt) >= logInterval {
		c.loggedAt = time.Now()
		c.Log.Info().Msg("converting: " + progress)
	}
}

// read returns the tree, and deletes the leftovers of an unfinished attempt.
func (c *conversion) read(ctx context.Context) (*Image, error) {
	var left []store.Op
	keys := 0
	image, err := ReadFormat1(func(each func(store.KV) error) (store.Revision, error) {
		return c.Store.Load(ctx, func(kv store.KV) error {
			if keys%keysPerReport == 0 {
				c.reportProgress(fmt.Sprintf("%d keys read", keys))
			}
			keys++
			switch kind, _, _ := record.ParseKey(string(kv.Key)); kind {
			case record.KindPage, record.KindRegistration:
				left = append(left, store.Op{Key: kv.Key, Delete: true})
				return nil
			default:
				return each(kv)
			}
		})
	}, c.Log)
	if err != nil {
		return nil, err
	}
	for part := range slices.Chunk(left, c.Store.Limits().Ops) {
		txn := store.Txn{Compares: c.compares, Ops: part}
		// A conflict can be ignored: without the claim, the last step fails, too.
		if _, err := CommitOnce(ctx, c.Store, txn); err != nil {
			return nil, err
		}
	}
	return image, nil
}

// pollInterval is the time between two checks whether another server still converts the tree.
const pollInterval = 2 * time.Second

// format1State holds what a store in format 1 reveals about the servers that use it.
type format1State struct {
	converted bool // the store is in the current format by now
	// The entries of these keys, if they exist. writer has a lease while another server converts the tree.
	meta, writer, clock store.KV
	sessions            []store.LeaseID
}

// compares returns conditions that hold as long as meta, writer and clock are unchanged.
func (s *format1State) compares() []store.Compare {
	return []store.Compare{
		{Key: record.MetaKey, ModRevision: s.meta.ModRevision},
		{Key: record.WriterKey, ModRevision: s.writer.ModRevision},
		{Key: record.ClockKey, ModRevision: s.clock.ModRevision},
	}
}

// errStopLoad ends a Load early.
var errStopLoad = errors.New("seen")

func readState(ctx context.Context, st store.Store) (*format1State, error) {
	s := &format1State{}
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

// awaitOtherConversion waits until no other server converts the tree. It keeps the sessions alive in the meantime.
func awaitOtherConversion(ctx context.Context, o Format1Options) (*format1State, error) {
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

const (
	// maxDeletesPerTxn and deleteInterval slow the deletion down, because clients are served at the same time.
	maxDeletesPerTxn = 100
	deleteInterval   = 10 * time.Millisecond
)

// DeleteFormat1 deletes the keys of build 70f9f03 that remain after a conversion.
func DeleteFormat1(ctx context.Context, st store.Store) error {
	var old []store.Op
	_, err := st.Load(ctx, func(kv store.KV) error {
		if record.IsFormat1(string(kv.Key)) {
			old = append(old, store.Op{Key: kv.Key, Delete: true})
		}
		return nil
	})
	for part := range slices.Chunk(old, min(st.Limits().Ops, maxDeletesPerTxn)) {
		if _, err := st.Commit(ctx, store.Txn{Ops: part}); err != nil {
			return err
		}
		if err := timeouts.Sleep(ctx, deleteInterval); err != nil {
			return err
		}
	}
	return err
}
