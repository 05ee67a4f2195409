package probe

import (
	"cmp"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbaserpc"
)

const (
	// sampleSize is how many regions an inspection reads without a suspicion.
	sampleSize = 8
	// oneLookSize is how many the servers of a small cluster share during Once, which gets no next turn.
	oneLookSize = sampleSize * maxInspections
)

// sample takes the regions of one server in turn, in the order of their encoded names. Those are hashes, so each
// sample is spread over the tables.
type sample struct {
	// last is the encoded name after which the next sample begins.
	last string
}

// newSample begins anywhere, so that commands and members that restart do not always read the same regions.
func newSample() sample { return sample{last: fmt.Sprintf("%08x", rand.Uint32())} }

// suspects returns the regions whose last read has failed or timed out.
func (i *inspection) suspects(regions []openRegion) (all []openRegion) {
	for table, b := range i.broken {
		at := slices.IndexFunc(regions, func(r openRegion) bool { return r.key.name == b.region })
		if at < 0 { // it has moved, so another one must show whether the table still fails here
			at = slices.IndexFunc(regions, func(r openRegion) bool { return r.key.table == table })
		}
		all = append(all, regions[at]) // keepOnly has dropped the tables without a region
	}
	if at := slices.IndexFunc(regions, func(r openRegion) bool { return r.key.name == i.slow }); at >= 0 {
		all = append(all, regions[at])
	}
	return all
}

// failedElsewhere returns, once, the regions of a server whose reads have failed on another one. A move or a restart
// repairs no file, and the sample may not reach them for hours.
func (c *cluster) failedElsewhere(t *target) (all []openRegion) {
	for _, r := range c.census.open[t.name] {
		if on, failed := c.failedOn[r.key]; failed && on != t.name {
			delete(c.failedOn, r.key)
			all = append(all, r)
		}
	}
	return all
}

// choose returns the rest of the sweep. Between sweeps it returns the next size regions.
func (i *inspection) choose(regions []openRegion, size int, leftAlone func(table string) bool) (chosen []openRegion) {
	slices.SortFunc(regions, func(a, b openRegion) int { return cmp.Compare(a.key.name, b.key.name) })
	next := max(0, slices.IndexFunc(regions, func(r openRegion) bool { return r.key.name > i.sample.last }))
	sampling := len(i.sweep.left) == 0
	for _, r := range slices.Concat(regions[next:], regions[:next]) {
		if leftAlone(r.key.table) {
			delete(i.sweep.left, r.key)
		} else if i.sweep.left[r.key] || sampling && len(chosen) < size {
			chosen = append(chosen, r)
		}
	}
	return chosen
}

// read tries the suspects and then the chosen regions, one after the other, so that it holds at most one handler. It
// starts no read after half of limit. It returns why tables must be spared, by table.
func (i *inspection) read(r reader, suspects, chosen []openRegion, limit time.Duration) (denials map[string]error) {
	start, failed, denials := time.Now(), map[string]bool{}, map[string]error{}
	i.slow = ""
	for n, region := range slices.Concat(suspects, chosen) {
		table, began := region.key.table, time.Now()
		if began.Sub(start) >= limit/2 {
			break
		}
		suspected := n < len(suspects) || i.sweep.left[region.key]
		if delete(i.sweep.left, region.key); n >= len(suspects) {
			i.sample.last = region.key.name
		}
		if failed[table] || denials[table] != nil {
			continue
		}
		var remote *hbaserpc.RemoteError
		switch err := r.try(string(region.full)); {
		case err == nil, errors.Is(err, errCoprocessor):
			delete(i.broken, table)
		case errors.Is(err, errReopened), errors.Is(err, errUnreported):
			if suspected { // it keeps its turn until the next report
				i.sweep.left[region.key] = true
			}
		case hbaserpc.Elsewhere(err),
			hbaserpc.HasClass(err, hbaserpc.RegionOpening, hbaserpc.CallQueueTooBig, hbaserpc.CallDropped):
		case timedOut(err):
			i.slow = region.key.name
			return denials
		case !errors.As(err, &remote), errors.Is(err, hbaserpc.ErrAuthentication): // the next visit judges that
			return denials
		case denies(remote):
			delete(i.broken, table)
			denials[table] = errors.New(exceptionName(remote))
		default:
			since := cmp.Or(i.broken[table].since, began)
			i.broken[table] = brokenRead{region.key.name, exceptionName(remote), since, time.Since(since) >= limit}
			failed[table] = true
		}
	}
	return denials
}
