package hbase

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// sampled is a table with more regions on each server than one sample takes.
const sampled = "orders"

// TestDoctorReadsASample runs the doctor with its defaults on an HBase without web ports. Its reads must fill no cache,
// accept denials, and stay quiet during routine work. Then they must find a damaged file.
func TestDoctorReadsASample(t *testing.T) {
	suite.In(t, suite.Doctor)
	w := startDefaultCluster(t, "", peer.HBaseOptions{Properties: map[string]string{
		"hbase.quota.enabled": "true", "hbase.quota.refresh.period": "5000", "hfile.index.block.max.size": "1024",
	}})
	w.must(w.cluster.AddClass(w.ctx, "testdata/Sampled.java"))
	w.must(w.cluster.AddClass(w.ctx, "testdata/Export.java"))
	for _, command := range []string{
		"create " + sampled + " 20 hooked", "create large 2 mob", "create private 4 hooked", "create strict 4 hooked",
		"create throttled 2", "throttle throttled",
	} {
		w.sample(command)
	}
	w.must(w.client.Do(w.ctx, nil, "balancer-off")) // a region that moves skips an empty file, and then fails no read
	w.run(createTable)
	w.run(putGetScan)
	w.fillsNoCache()
	w.acceptsDenials()
	w.staysQuietAboutReads()
	w.findsEmptiedFile()
}

// sample runs a command of testdata/Sampled.java, and returns its number, if it has one.
func (w *watchedCluster) sample(command string) (n int) {
	w.t.Helper()
	w.must(w.client.Do(w.ctx, &n, strings.Fields("run Sampled "+command)...))
	return n
}

// scanned returns the region of each scanner that was opened on a table, as testdata/Export.java has noted them.
func (w *watchedCluster) scanned(table string) (regions []string) {
	notes, err := os.ReadFile(filepath.Join(w.cluster.Dir, "scanners"))
	if !errors.Is(err, fs.ErrNotExist) {
		w.must(err)
	}
	for line := range strings.Lines(string(notes)) {
		if region, found := strings.CutPrefix(line, table+" "); found {
			regions = append(regions, region)
		}
	}
	return regions
}

func (w *watchedCluster) fillsNoCache() {
	w.sample("evict " + sampled)
	before := len(w.scanned(sampled))
	w.must(w.await(2*spare, "a read of each region", func(context.Context) (bool, error) {
		time.Sleep(2 * time.Second)
		return len(slices.Compact(slices.Sorted(slices.Values(w.scanned(sampled)[before:])))) == 20, nil
	}))
	byDoctor := w.sample("evict " + sampled)
	w.sample("get " + sampled)
	byClient := w.sample("evict " + sampled)
	w.log("cached blocks: %d after the doctor's pass, %d after a get that asks for no caching", byDoctor, byClient)
	if byDoctor > 0 || byClient == 0 {
		w.t.Errorf("got %d cached blocks from the doctor and %d from a get; want none and some", byDoctor, byClient)
	}
}

func (w *watchedCluster) acceptsDenials() {
	const unchecked = "failing reads of table private and 2 more: hquorum's own read got AccessDeniedException"
	binary, view := w.members[0].Binary(), w.views()[1]
	peer.Prints(w.t, 2*spare, binary, append([]string{"doctor"}, view...), unchecked)
	peer.Prints(w.t, 0, binary, append([]string{"status"}, view...), "HEALTHY")
}

// staysQuietAboutReads splits, moves, disables and restarts, with time for the doctor's reads in between.
func (w *watchedCluster) staysQuietAboutReads() {
	w.must(w.client.Split(w.ctx, sampled, "0-3"))
	w.must(w.client.Disable(w.ctx, sampled))
	time.Sleep(25 * time.Second)
	w.must(w.client.Enable(w.ctx, sampled))
	status, err := w.client.Status(w.ctx)
	w.must(err)
	regions, err := w.client.Regions(w.ctx, sampled)
	w.must(err)
	for _, r := range regions {
		w.must(w.client.Move(w.ctx, r.Encoded, status.RegionServers[1-slices.Index(status.RegionServers, r.Server)]))
		time.Sleep(time.Second)
	}
	_, server := w.region(sampled)
	w.terminate(server)
	_, err = w.cluster.StartAt(server.Role, server.Port)
	w.must(err)
	w.must(w.cluster.AwaitRecovery(w.ctx, spare))
	w.awaitHealthy()
	for _, view := range w.views()[:len(w.members)] {
		now, resolved := w.findings(view)
		all := slices.Concat(now, resolved)
		if slices.ContainsFunc(all, func(p string) bool { return hasAll(p, "C6") }) {
			w.t.Errorf("doctor %s: got %q; want no failing reads", view, all)
		}
	}
	denials := slices.Concat(w.scanned("private"), w.scanned("strict"))
	w.log("denied reads: %q", denials)
	if len(denials) > 4 {
		w.t.Errorf("got the denied reads %q; want at most one of each table on each server", denials)
	}
}

func (w *watchedCluster) findsEmptiedFile() {
	region, err := w.client.Locate(w.ctx, sampled, "7-1")
	w.must(err)
	files, err := filepath.Glob(filepath.Join(w.cluster.Dir, "root/data/default", sampled, region.Encoded, "f/*"))
	if len(files) != 1 {
		w.t.Fatalf("got the files %q and %v; want one", files, err)
	}
	w.must(os.Truncate(files[0], 0))
	w.expectFinding(time.Now(), 3*time.Minute, "C6 Reads of table "+sampled+" fail", region.Encoded)
}
