package replica

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
	"github.com/hquorum/hquorum/shim/znode"
)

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
	logged   time.Time
}

// ConvertFormat1 attempts to convert the tree. The caller must check the format again afterwards, because another
// server may have been faster, or may have written in the meantime.
func ConvertFormat1(ctx context.Context, o Format1Options) error {
	found, err := await(ctx, o)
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
	c := conversion{Format1Options: o, compares: found.compares(), logged: time.Now()}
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
		c.reportProgress(fmt.Sprintf("%d %% written", image.Done()))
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
	if time.Since(c.logged) >= logInterval {
		c.logged = time.Now()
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
			case record.KindPage, record.KindOffice:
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
