package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkserver"
)

// This file lets commands show the past. With --zk-data they read a ZooKeeper's data directory or an hquorum server's
// history, up to the moment of --at, and serve the result to themselves in this process.

// readFilesTimeout is the timeout for requests that read the files again.
const readFilesTimeout = time.Hour

// Files holds the flags that select a ZooKeeper's files and a moment in them.
type Files struct {
	dir, logs, at string
	since         time.Time // see replay.Options
	pointOnly     bool      // likewise
}

// needsFindings reports whether a command that gives no verdict shows the doctor's findings of the past.
func needsFindings(command string) bool { return command == "events" || command == "incident" }

// Register adds the flags. at is the name of the flag for the moment.
func (f *Files) Register(flags *pflag.FlagSet, at string) {
	flags.StringVar(&f.dir, "zk-data", "",
		"read a ZooKeeper's data directory instead; the ZooKeeper may be running or stopped")
	flags.StringVar(&f.logs, "zk-data-log", "", "the dataLogDir that belongs to --zk-data, if there is one")
	flags.StringVar(&f.at, at, "", `a moment of the past: 03:12, "yesterday 5:41am", "2h ago", 2026-12-19T03:12:00Z, `+
		"a time copied from a log, or a zxid (default: the latest that is known)")
}

// Given reports whether --zk-data was set.
func (f *Files) Given() bool { return f.dir != "" }

// Check validates the flags. other means that another source, such as --zk, was also given.
func (f *Files) Check(other bool) error {
	switch {
	case f.dir == "" && f.logs != "":
		return errors.New("--zk-data-log needs --zk-data")
	case f.dir != "" && other:
		return errors.New("--zk-data reads files, --zk and --admin ask servers: give one of them")
	}
	return nil
}

// Options returns the options for reading the clusters at parents. log receives warnings about unreadable data.
func (f *Files) Options(parents []string, now time.Time, log zerolog.Logger) (replay.Options, error) {
	o := replay.Options{Dir: f.dir, Logs: f.logs, Since: f.since, PointOnly: f.pointOnly, Roots: parents, Log: log}
	if f.logs == "" && persistence.OnlySnapshot(f.dir) {
		o.Logs = f.dir
		log.Warn().Msgf("%s has one snapshot and no transaction logs, as after hquorum export; "+
			"if the ZooKeeper has a dataLogDir, name it with --zk-data-log", f.dir)
	}
	if f.at == "" {
		return o, nil
	}
	var err error
	o.At, err = replay.Parse(f.at, now)
	return o, err
}

// explain adds advice to an error from reading the files.
func (f *Files) explain(err error) error {
	if errors.Is(err, persistence.ErrNoLogs) {
		return fmt.Errorf("%w: name their directory with --zk-data-log (dataLogDir in zoo.cfg), "+
			"or this directory if there is no other", err)
	}
	return err
}

// Watch returns a monitor that, once it runs, shows the moment that o selects.
func (f *Files) Watch(o replay.Options, silence []string, log zerolog.Logger) (*monitor.Monitor, error) {
	quorum, err := replay.New(o)
	if err != nil {
		return nil, f.explain(err)
	}
	return monitor.New(monitor.Options{
		Quorum: quorum, Past: quorum, Parents: o.Roots, Events: replay.Events, Silence: silence, Log: log,
	}), nil
}

// Tree returns the whole tree at the selected moment, and the time of that moment. log receives warnings about
// unreadable data.
func (f *Files) Tree(ctx context.Context, now time.Time, log zerolog.Logger) (*datatree.Tree, time.Time, error) {
	o, err := f.Options(nil, now, log)
	if err != nil {
		return nil, time.Time{}, err
	}
	tree, at, err := replay.Tree(ctx, o)
	return tree, at, f.explain(err)
}

// connect returns a client of an API that this process serves from the files. It waits until they are read, and prints
// on errOut which moment they show.
func (f *Files) connect(
	ctx context.Context, parents, silence []string, now time.Time, timeout time.Duration, errOut io.Writer,
) (*apiClient, error) {
	log := Log(errOut)
	o, err := f.Options(parents, now, log)
	if err != nil {
		return nil, err
	}
	l, err := f.Watch(o, silence, zerolog.Nop())
	if err != nil {
		return nil, err
	}
	a := serveAPI(ctx, l, nil)
	a.source, a.requestTimeout = f.dir, max(timeout, readFilesTimeout)
	read := everyTwoSeconds(func() {
		log.Info().Msgf("reading %s, at %s", f.dir, replay.Format(l.Now().In(now.Location())))
	})
	err = a.awaitLoad(ctx, l)
	read()
	if err != nil {
		a.close()
		return nil, err
	}
	a.past = l.Now()
	log.Info().Msg(describeMoment(f.dir, a.past, now))
	return a, nil
}

// describeMoment returns the message that names the moment shown, in the time zone of now.
func describeMoment(source string, at, now time.Time) string {
	return fmt.Sprintf("%s as it was at %s", source, replay.Format(at.In(now.Location())))
}

// everyTwoSeconds calls do repeatedly until end is called.
func everyTwoSeconds(do func()) (end func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var doing sync.WaitGroup
	doing.Go(func() {
		for timeouts.Sleep(ctx, 2*time.Second) == nil {
			do()
		}
	})
	return func() {
		cancel()
		doing.Wait()
	}
}

// serve starts a server in this process with the tree of the selected moment. The server has no listener.
func (f *Files) serve(ctx context.Context, now time.Time, errOut io.Writer) (*zkserver.Server, error) {
	log := Log(errOut)
	tree, at, err := f.Tree(ctx, now, log)
	if err != nil {
		return nil, err
	}
	store := memstore.New()
	if _, err := snapshot.RestoreTree(ctx, store, tree,
		snapshot.RestoreOptions{KeepSessions: true, Alone: true}); err != nil {
		return nil, err
	}
	log.Info().Msg(describeMoment(f.dir, at, now))
	return zkserver.New(ctx, zkserver.Config{Log: zerolog.Nop()}, store)
}

// timeOf parses the value of a flag such as --since, relative to the moment that is shown, and returns it in the API's
// format.
func (j *job) timeOf(flag, text string) (string, error) {
	at, err := replay.ParseSince(text, j.now, j.env.now().In(j.zone))
	if err != nil {
		return "", fmt.Errorf("--%s: %w", flag, err)
	}
	return at.Format(time.RFC3339Nano), nil
}

// addSince adds --since to the query, if it was given.
func (j *job) addSince(query url.Values) error {
	if j.since == "" {
		return nil
	}
	since, err := j.timeOf("since", j.since)
	query.Set("since", since)
	return err
}
