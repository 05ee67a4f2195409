package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

var versions = []peer.HBaseVersion{peer.HBase26, peer.HBase22, peer.HBase30}

var errInterrupted = errors.New("interrupted before the demo had started")

type demo struct {
	out    io.Writer
	quorum string // host:port,…; empty until hquorum has been started
	stay   bool
	moves  bool // start on a ZooKeeper, and move to hquorum
	three  bool // start three members instead of one server

	begun   time.Time
	ports   portClaim       // held until all processes have ended
	parent  string          // HBase's znode in the quorum
	dir     string          // holds everything that the demo writes
	binary  string          // the path of hquorum
	servers []*peer.Hquorum // none on somebody else's quorum
	cluster *peer.HBase
	// zookeepers are the servers that hquorum replaces, if moves is set.
	zookeepers []*peer.ZooKeeper
}

// run is the whole demo. Whatever it started is stopped when it returns, also after ctx is done.
func (d *demo) run(ctx context.Context) (err error) {
	d.begun = time.Now()
	version := versions[0]
	if named := os.Getenv("HBASE"); named != "" {
		version = peer.HBaseVersion(named)
	}
	if !slices.Contains(versions, version) {
		return fmt.Errorf("HBASE=%s is not one of %v", version, versions)
	}
	if d.dir, err = os.MkdirTemp("", "hquorum-demo-"); err != nil {
		return err
	}
	d.ports = claimUsualPorts(claimPort)
	defer d.ports.release()
	defer func() {
		if err != nil && ctx.Err() != nil { // whatever failed, it failed because of the interruption
			err = errInterrupted
		}
		err = errors.Join(err, d.stop(err))
	}()
	if err := peer.EnsureJava(ctx, d.progress); err != nil {
		return err
	}
	// Compiling can take minutes, so it comes before the choice of ports.
	if d.binary, err = peer.CurrentHquorum(ctx, filepath.Join(d.dir, "build"), d.progress); err != nil {
		return err
	}
	switch {
	case d.moves:
		err = d.startZooKeeper(ctx)
	case d.three || d.quorum == "":
		err = d.startQuorum(ctx)
	default:
		err = d.checkQuorum()
	}
	if err != nil {
		return err
	}
	if err := d.startHBase(ctx, version); err != nil {
		return err
	}
	if d.moves {
		if err := d.move(ctx); err != nil {
			return err
		}
	}
	if !d.stay {
		return nil
	}
	return d.runTour(ctx)
}

// runTour prints the tour, and restarts whatever the user kills until ctx ends.
func (d *demo) runTour(ctx context.Context) error {
	if len(d.servers) > 0 { // only the shutdown on somebody else's quorum still needs that JVM
		if err := d.closeClient(ctx); err != nil {
			return err
		}
	}
	if err := d.installCommands(ctx); err != nil {
		return err
	}
	children := d.children()
	for _, c := range children {
		if err := c.register(); err != nil {
			return err
		}
	}
	if err := d.printTour(); err != nil {
		return err
	}
	var supervising sync.WaitGroup
	for _, c := range children {
		supervising.Go(func() { d.supervise(ctx, c) })
	}
	supervising.Wait()
	<-ctx.Done()
	return nil
}

// stop ends all processes and removes the demo's files. After a failure other than an interruption, it keeps the logs.
func (d *demo) stop(failure error) error {
	var errs []error
	guest := len(d.servers) == 0 && d.parent != "" && !d.moves // on somebody else's quorum
	if d.cluster != nil {
		d.log("stopping HBase")
		if guest && failure == nil && len(d.cluster.Alive()) == len(d.cluster.Servers) { // a crash would raise alarms
			errs = append(errs, d.cluster.Shutdown(context.Background(), time.Minute))
		}
		errs = append(errs, d.cluster.KillAll())
	}
	for _, z := range d.zookeepers {
		errs = append(errs, z.Stop())
	}
	for _, s := range d.servers {
		errs = append(errs, s.Kill())
	}
	if guest {
		d.log("removing %s from the quorum", d.parent)
		errs = append(errs, d.removeZnodes())
	}
	if os.Remove(d.dir) == nil { // nothing has been written yet
		return errors.Join(errs...)
	}
	if failure != nil && !errors.Is(failure, errInterrupted) {
		return errors.Join(append(errs, fmt.Errorf("the logs are kept in %s", d.dir))...)
	}
	if err := errors.Join(append(errs, os.RemoveAll(d.dir))...); err != nil {
		return err
	}
	d.log("stopped, and removed %s", d.dir)
	return nil
}

func (d *demo) progress(line string) { d.log("%s", line) }

func (d *demo) log(format string, args ...any) {
	_, _ = fmt.Fprintf(d.out, "%6.1f s  %s\n", time.Since(d.begun).Seconds(), fmt.Sprintf(format, args...))
}
