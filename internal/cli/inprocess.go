package cli

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/regions"
	"github.com/hquorum/hquorum/internal/zk/hosts"
	front "github.com/hquorum/hquorum/lookout"
)

// This file lets a command use the HTTP API without an hquorum server. It runs a monitor of the quorum in this process,
// waits until that has loaded the tree, and passes requests directly to the handler of the API.

// zkSource returns a source for any servers of ZooKeeper's protocol. Without parents it finds the clusters by itself.
// An error means that the arguments are invalid.
func zkSource(servers, parents []string, c *Credentials) (*zksource.Source, error) {
	o := zksource.Options{Servers: servers, Roots: parents, Dial: c.Access().Dial, Log: zerolog.Nop()}
	for _, i := range c.identities {
		o.Auth = append(o.Auth, zksource.Auth(i))
	}
	return zksource.New(o)
}

// lookupTimeout is how long a lookup in HBase may take.
const lookupTimeout = 5 * time.Second

// connectZK returns a client of an API that this process serves from its own monitor. It waits until the monitor has
// loaded the tree.
func (o *options) connectZK(ctx context.Context, parents []string, errOut io.Writer) (*apiClient, error) {
	source, err := zkSource(o.zk, parents, &o.credentials)
	if err != nil {
		return nil, err
	}
	if !o.needsQueues {
		source = source.WithoutQueues()
	}
	quorum := &progressQuorum{Quorum: source}
	l := monitor.New(monitor.Options{
		Quorum: quorum, Parents: parents, OwnSession: true, Silence: o.silence, Log: zerolog.Nop(),
	})
	connecting, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()
	if err := o.credentials.Probe(connecting, o.zk, o.timeout); err != nil {
		return nil, err
	}
	// The lookup times out before the command does, so that its error can name the unreachable server.
	lookupOptions := regions.Options{
		Model: l.Model(), Away: l.Away, Timeout: min(lookupTimeout, o.timeout*9/10), Log: zerolog.Nop(),
	}
	if o.hbase != nil {
		lookupOptions.RPC, lookupOptions.Call = o.hbase.Options(zerolog.Nop()), o.probeFunc(l)
		lookupOptions.ClusterRPC = hbaseclient.Trust{Model: l.Model(), Named: o.namedParents()}.Options
	}
	a := serveAPI(ctx, l, regions.New(lookupOptions))
	a.source, a.identity, a.requestTimeout = strings.Join(o.zk, ","), o.credentials.String(), o.timeout
	loaded := quorum.showProgress(errOut)
	err = a.awaitLoad(connecting, l)
	loaded()
	if errors.Is(err, context.DeadlineExceeded) {
		err = quorum.timedOut(a.source, o.timeout)
	}
	if err != nil {
		a.close()
		return nil, err
	}
	o.probeHBase(ctx, l, o.probeTargets)
	return a, nil
}

// serveAPI runs l, and returns a client of an API that this process serves from it. If lookups is nil, the API does not
// call HBase's servers.
func serveAPI(ctx context.Context, l *monitor.Monitor, lookups *regions.Pool) *apiClient {
	// Run ends with the client, not with ctx, so that requests in progress can finish.
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	var wg sync.WaitGroup
	wg.Go(func() { _ = l.Run(running) })
	l.UseLocators(lookups)
	client := &http.Client{Transport: handlerTransport{api.Handler((*front.Lookout)(l.Unrestricted()), api.Options{})}}
	return &apiClient{base: "http://local", client: client, close: func() {
		stop()
		if lookups != nil {
			lookups.Close()
		}
		wg.Wait()
	}}
}

// handlerTransport passes requests to a handler in this process, without a connection.
type handlerTransport struct{ http.Handler }

// RoundTrip implements http.RoundTripper.
func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	response := &recorder{header: http.Header{}, status: http.StatusOK}
	h.ServeHTTP(response, r)
	if err := r.Context().Err(); err != nil {
		return nil, err
	}
	return &http.Response{
		StatusCode: response.status,
		Status:     fmt.Sprintf("%d %s", response.status, http.StatusText(response.status)),
		Header:     response.header,
		Body:       io.NopCloser(&response.body),
	}, nil
}

// recorder stores a response.
type recorder struct {
	header http.Header
	status int
	body   bytes.Buffer
}

// Header implements http.ResponseWriter.
func (r *recorder) Header() http.Header { return r.header }

// Write implements http.ResponseWriter.
func (r *recorder) Write(b []byte) (int, error) { return r.body.Write(b) }

// WriteHeader implements http.ResponseWriter.
func (r *recorder) WriteHeader(status int) { r.status = status }

// awaitLoad waits until the monitor has loaded the tree, or until ctx ends.
func (a *apiClient) awaitLoad(ctx context.Context, l *monitor.Monitor) error {
	changes := l.Changes()
	for {
		if l.State().Phase == monitor.Watching {
			return nil
		}
		if away := l.Away(); away != nil {
			text := away.Error()
			switch {
			case errors.Is(away, zk.ErrNoAuth):
				text += a.deniedHint()
			case errors.Is(away, zksource.ErrLost):
				text += " right after it was made: " +
					"does the server require a login (--zk-sasl-…, --zk-cert; enforce.auth.schemes)?"
			}
			return fmt.Errorf("%s: %s", a.source, text)
		}
		if err := changes.Next(ctx); err != nil {
			return err
		}
	}
}

// needsQueues reports whether a command that gives no verdict needs the replication queues in its model.
func needsQueues(command string) bool {
	return slices.Contains([]string{"replication", "events", "incident", "zkdump"}, command)
}

// progressQuorum wraps a quorum to track the progress of the load: it counts the znodes that were read, and records why
// connecting fails.
type progressQuorum struct {
	hbasemodel.Quorum
	znodes atomic.Int64
	faults atomic.Pointer[func() hosts.Faults] // of the current attempt to connect
}

// Follow implements hbasemodel.Source.
func (l *progressQuorum) Follow(ctx context.Context, sink hbasemodel.Sink) error {
	l.znodes.Store(0)
	ctx, faults := hosts.Observe(ctx)
	l.faults.Store(&faults)
	return l.Quorum.Follow(ctx, countingSink{sink, &l.znodes})
}

// ListWatches implements sourceapi.WatchLister.
func (l *progressQuorum) ListWatches(ctx context.Context, f hbasemodel.WatchFilter) (hbasemodel.WatchList, error) {
	return sourceapi.ListWatches(ctx, l.Quorum, f)
}

// showProgress reports on a long load until end is called.
func (l *progressQuorum) showProgress(errOut io.Writer) (end func()) {
	log := Log(errOut)
	return everyTwoSeconds(func() {
		if n := l.znodes.Load(); n > 0 {
			log.Info().Msgf("still reading: %s so far", count(int(n), "znode"))
		}
	})
}

// timedOut returns the error for a load that has not finished in time.
func (l *progressQuorum) timedOut(servers string, timeout time.Duration) error {
	var faults hosts.Faults
	if pending := l.faults.Load(); pending != nil {
		faults = (*pending)()
	}
	if faults != nil {
		return fmt.Errorf("no server opened a session within %v (--timeout): %w", timeout, faults)
	}
	if l.znodes.Load() == 0 {
		return fmt.Errorf("%s sent no znode within %v (--timeout)", servers, timeout)
	}
	return fmt.Errorf("%s did not send all znodes within %v (%d so far): give a longer --timeout, "+
		"or ask an hquorum server with --admin", servers, timeout, l.znodes.Load())
}

type countingSink struct {
	hbasemodel.Sink
	znodes *atomic.Int64
}

// Put implements hbasemodel.Sink.
func (s countingSink) Put(z hbasemodel.Znode) {
	s.znodes.Add(1)
	s.Sink.Put(z)
}
