package probe

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"net/netip"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

// This file reads a region server's RPC counters from the page /jmx of its web UI.

const (
	beanPrefix = "Hadoop:service=HBase,name=RegionServer,sub="
	callsPage  = "/jmx?qry=" + beanPrefix + "I*" // IPC and IO
	// blockedPage counts the writes that a full memstore has rejected. callsPage misses those inside batches.
	blockedPage = "/jmx?get=" + beanPrefix + "Server::blockedRequestCount"
	// usualPageBytes and maxPageBytes are the typical and the largest accepted size of callsPage.
	usualPageBytes, maxPageBytes = 12 << 10, 256 << 10
	// webLoginDelay is the pause after a web port has refused a login.
	webLoginDelay = 10 * time.Minute
)

var (
	errCountersOff = errors.New("the counters are off")
	errNoWebPort   = errors.New("the web port is turned off")
	errHiddenPort  = errors.New("an ACL hides the number of the web port")
	errNoCounters  = errors.New("the web port shows no counters")
)

// harmlessExceptions are the counters of exceptions that are unrelated to the health of a region.
var harmlessExceptions = []string{
	"exceptions.NotServingRegionException", "exceptions.RegionMovedException", "exceptions.rpcThrottling",
	"exceptions.FailedSanityCheckException", "exceptions.UnknownScannerException", "exceptions.requestTooBig",
	"exceptions.OutOfOrderScannerNextException", "exceptions.multiResponseTooLarge",
}

// counters are a region server's statistics of its clients' calls. The zero value matches a server that has just
// started.
type counters struct {
	at time.Time
	// These only grow. failed includes the clients' own mistakes, and also tooBusy and scansBroken.
	finished, failed, tooBusy, scansBroken int64
	// badChecksums counts only since the server last sampled its metrics.
	badChecksums int64
	// active counts the calls in progress. The queues are 0 unless writes and scans have handlers of their own.
	active, writeQueue, scanQueue int64
}

// suspicious reports whether calls have failed since an earlier reading, or seem to take more than a second.
func (n counters) suspicious(before counters) bool {
	slow := float64(n.finished-before.finished) < float64(n.active)*n.at.Sub(before.at).Seconds()
	return n.failed > before.failed || slow
}

// jmxPage is a response of /jmx: some MBeans as JSON.
type jmxPage []byte

// number returns an attribute, or 0 if this version of HBase lacks it. Decoding the whole page costs much more.
func (p jmxPage) number(name string) int64 {
	_, rest, _ := bytes.Cut(p, []byte(name+`"`))
	rest = bytes.TrimLeft(rest, " :")
	n, _ := strconv.ParseInt(string(rest[:len(rest)-len(bytes.TrimLeft(rest, "0123456789"))]), 10, 64)
	return n
}

// webPort is the web port of a region server. It is safe for concurrent use.
type webPort struct {
	server  payload.ServerName
	number  int32
	hidden  bool // the ACL of the server's znode hides the number
	refusal atomic.Pointer[cachedError]
}

// cachedError is a refusal by HBase that is returned again until a deadline instead of repeating the request, because
// HBase would log each attempt.
type cachedError struct {
	err   error
	until time.Time
}

func (r *cachedError) isActive() bool { return r != nil && time.Now().Before(r.until) }

// getPage reads a page at the address where the server has accepted a connection.
func (c *caller) getPage(
	ctx context.Context, w *webPort, path string, maxBytes int64, read func(io.Reader) error,
) error {
	if w.hidden {
		return errHiddenPort
	}
	if w.number <= 0 || w.number > math.MaxUint16 {
		return errNoWebPort
	}
	if r := w.refusal.Load(); r.isActive() {
		return r.err
	}
	route := c.routeTo(w.server.Address())
	address, err := netip.ParseAddrPort(route.address)
	if err != nil {
		return errServerLeft
	}
	ctx, cancel := context.WithTimeout(ctx, c.webTimeout)
	defer cancel()
	address = netip.AddrPortFrom(address.Addr(), uint16(w.number))
	at := hbaseclient.WebPort{Host: w.server.Host, Address: address, Guessed: route.guessed}
	err = c.web.Get(ctx, at, path, maxBytes, read)
	if errors.Is(err, hbaserpc.ErrAuthentication) {
		pause, last := webLoginDelay, w.refusal.Load()
		if errors.Is(err, hbaseclient.ErrTicket) && (last == nil || time.Since(last.until) > webLoginDelay) {
			pause = visitInterval // a new ticket may help
		}
		w.refusal.Store(&cachedError{err, time.Now().Add(pause)})
	}
	return err
}

// readJMX reads a page of /jmx, and fails unless it contains the attribute.
func (c *caller) readJMX(ctx context.Context, w *webPort, path, attribute string) (jmxPage, error) {
	if !c.mayReadCounters {
		return nil, errCountersOff
	}
	text := bytes.NewBuffer(make([]byte, 0, usualPageBytes))
	err := c.getPage(ctx, w, path, maxPageBytes, func(r io.Reader) error {
		_, err := text.ReadFrom(r)
		return err
	})
	if err == nil && !bytes.Contains(text.Bytes(), []byte(attribute)) {
		err = errNoCounters
	}
	return text.Bytes(), err
}

// counters reads a server's counters, which can be 10 s old.
func (c *caller) counters(ctx context.Context, w *webPort) (counters, error) {
	const finished = "TotalCallTime_num_ops"
	p, err := c.readJMX(ctx, w, callsPage, finished)
	if err != nil {
		return counters{}, err
	}
	active := "numActiveGeneralHandler"
	if !bytes.Contains(p, []byte(active)) { // before HBase 2.2
		active = "numActiveHandler"
	}
	n := counters{
		at: time.Now(), finished: p.number(finished), failed: p.number("exceptions"),
		tooBusy:      p.number("exceptions.RegionTooBusyException"),
		scansBroken:  p.number("exceptions.ScannerResetException"),
		badChecksums: p.number("fsChecksumFailureCount"),
		active:       p.number(active),
		writeQueue:   p.number("numCallsInWriteQueue"), scanQueue: p.number("numCallsInScanQueue"),
	}
	for _, name := range harmlessExceptions {
		n.failed -= p.number(name)
	}
	return n, nil
}

// blockedWrites returns how often a server has rejected writes because a memstore was full.
func (c *caller) blockedWrites(ctx context.Context, w *webPort) (int64, error) {
	const name = "blockedRequestCount"
	p, err := c.readJMX(ctx, w, blockedPage, name)
	return p.number(name), err
}
