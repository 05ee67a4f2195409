package main

import (
	"context"
	"fmt"
	"path/filepath"
	"time"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// sessionTimeout is HBase's default, so that the demo shows what a real cluster does.
const sessionTimeout = 90 * time.Second

// The table that the README and the examples use.
const table, family = "myTable2", "cf1"

// javaRow is the row that the demo writes, and that the tour hammers. HBase 2.2 counts only gets that find a row.
const javaRow = "java"

// startHBase starts the cluster, and uses it through HBase's own client.
func (d *demo) startHBase(ctx context.Context, version peer.HBaseVersion) error {
	// The first download can take minutes, so it comes before the choice of ports.
	if _, err := peer.Classpath(ctx, "hbase-"+string(version), d.progress); err != nil {
		return err
	}
	ports, err := d.ports.orFreePorts(masterPort, masterPort+1, regionServerPort, regionServerPort+1)
	if err != nil {
		return err
	}
	d.log("starting HBase %s: two masters, two region servers, hbase.zookeeper.quorum=%s", version, d.quorum)
	d.cluster, err = peer.StartHBase(ctx, peer.HBaseOptions{
		Version: version, Quorum: d.quorum, Masters: 2, RegionServers: 2, Ports: ports,
		Dir: filepath.Join(d.dir, "hbase"), SessionTimeout: sessionTimeout,
		Properties: map[string]string{"zookeeper.znode.parent": d.parent}, Progress: d.progress,
	})
	if err != nil {
		return err
	}
	client, err := d.cluster.Driver(ctx)
	if err != nil {
		return err
	}
	if err := client.Create(ctx, table, family); err != nil {
		return err
	}
	d.log("HBase's Java client has created the table %s with the column family %s", table, family)
	return d.putAndGet(ctx, javaRow, "Hello from Java")
}

// putAndGet writes a row with HBase's own client, and reads it back.
func (d *demo) putAndGet(ctx context.Context, row, value string) error {
	const column = family + ":a"
	client, err := d.cluster.Driver(ctx)
	if err != nil {
		return err
	}
	if err := client.Put(ctx, table, row, column, value); err != nil {
		return err
	}
	got, err := client.Get(ctx, table, row, column)
	if err != nil {
		return err
	}
	if got != value {
		return fmt.Errorf("HBase read %q in row %s; want %q", got, row, value)
	}
	d.log("it has put row %q, and got it back: %s = %q", row, column, got)
	return nil
}

// closeClient ends the JVM of HBase's client, to save its memory.
func (d *demo) closeClient(ctx context.Context) error {
	client, err := d.cluster.Driver(ctx)
	if err != nil {
		return err
	}
	return client.Close()
}
