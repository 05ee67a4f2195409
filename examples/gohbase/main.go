// Command gohbase puts a row into HBase and gets it back, with github.com/tsuna/gohbase. It creates the table if there
// is none. Nothing in it is specific to hquorum: gohbase takes hquorum's addresses where it took ZooKeeper's.
//
//	go run . -quorum zk1:2181,zk2:2181,zk3:2181 -parent /hbase
package main

import (
	"context"
	"flag"
	"fmt"
	"log/slog"
	"os"
	"strings"
	"time"

	"github.com/tsuna/gohbase"
	"github.com/tsuna/gohbase/hrpc"
)

const (
	table  = "myTable2"
	family = "cf1"
	column = "a"
	row    = "15"
)

func main() {
	quorum := flag.String("quorum", "127.0.0.1:2181", "hquorum's servers as host:port, separated by commas")
	parent := flag.String("parent", "/hbase", "HBase's parent znode (zookeeper.znode.parent)")
	timeout := flag.Duration("timeout", 30*time.Second, "how long the program may take")
	flag.Parse()

	// Both gohbase and its ZooKeeper client log every connection. Show only warnings and errors.
	slog.SetDefault(slog.New(slog.NewTextHandler(os.Stderr, &slog.HandlerOptions{Level: slog.LevelWarn})))

	// gohbase retries a failed look-up until the context ends.
	ctx, cancel := context.WithTimeout(context.Background(), *timeout)
	err := run(ctx, *quorum, gohbase.ZookeeperRoot(*parent))
	cancel()
	if err != nil {
		fmt.Fprintf(os.Stderr, "HBase at %s under %s: %v\n", *quorum, *parent, err)
		os.Exit(1)
	}
}

func run(ctx context.Context, quorum string, options ...gohbase.Option) error {
	// The admin client asks the quorum for the active master.
	admin := gohbase.NewAdminClient(quorum, options...)
	families := map[string]map[string]string{family: nil}
	err := admin.CreateTable(hrpc.NewCreateTable(ctx, []byte(table), families))
	if err != nil && !strings.Contains(err.Error(), "TableExistsException") {
		return fmt.Errorf("create table %s: %w", table, err)
	}

	// The client asks the quorum where hbase:meta is, and hbase:meta where the row is.
	client := gohbase.NewClient(quorum, options...)
	defer client.Close()

	put, err := hrpc.NewPutStr(ctx, table, row, map[string]map[string][]byte{family: {column: []byte("Hello Word")}})
	if err != nil {
		return err
	}
	if _, err := client.Put(put); err != nil {
		return fmt.Errorf("put row %s: %w", row, err)
	}

	get, err := hrpc.NewGetStr(ctx, table, row)
	if err != nil {
		return err
	}
	result, err := client.Get(get)
	if err != nil {
		return fmt.Errorf("get row %s: %w", row, err)
	}
	for _, cell := range result.Cells {
		fmt.Printf("row %s %s:%s = %q\n", cell.Row, cell.Family, cell.Qualifier, cell.Value)
	}
	return nil
}
