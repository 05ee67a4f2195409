package schema_test

import (
	"context"
	"errors"
	"fmt"
	"os"
	"time"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/election"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/schema"
)

// A program becomes the active master, and manages its cluster's tables for as long as it stays active.
func Example() {
	if err := example(context.Background()); err != nil {
		fmt.Println(err)
	}
	// Output:
	// made: orders ENABLED
	// now: orders DISABLED
	// after the term: true
}

func example(ctx context.Context) (err error) {
	ctx, cancel := context.WithTimeout(ctx, time.Minute)
	defer cancel()
	dir, err := os.MkdirTemp("", "hquorum-example-")
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, os.RemoveAll(dir)) }()
	quorum, err := hquorum.Open(ctx, hquorum.Options{Dir: dir}) // an etcd in this process
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, quorum.Close()) }()
	session, err := quorum.Session(ctx)
	if err != nil {
		return err
	}
	me := payload.ServerName{Host: "m1.example", Port: 16000, StartCode: 1772359200001}
	candidate, err := quorum.Election(session, election.Options{Server: me})
	if err != nil {
		return err
	}
	term, err := candidate.Campaign(ctx)
	if err != nil {
		return err
	}

	tables, err := schema.New(schema.Options{Etcd: quorum.Etcd()})
	if err != nil {
		return err
	}
	orders, err := tables.Create(ctx, term, schema.Table{Schema: hbaserpc.TableSchema{
		Table:    payload.TableName{Namespace: "default", Qualifier: "orders"},
		Families: []hbaserpc.FamilySchema{{Name: "f"}},
	}})
	if err != nil {
		return err
	}
	fmt.Println("made:", orders.Name(), orders.State)
	// The version shows whether somebody else has changed the table since.
	orders, err = tables.SetState(ctx, term, orders.Name(), orders.Version, payload.TableDisabled)
	if err != nil {
		return err
	}
	fmt.Println("now:", orders.Name(), orders.State)

	if err := term.Resign(ctx); err != nil {
		return err
	}
	err = tables.Delete(ctx, term, orders.Name(), orders.Version)
	fmt.Println("after the term:", errors.Is(err, schema.ErrFenced))
	return nil
}
