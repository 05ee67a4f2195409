package catalog

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/base/supervisor"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/hbaseclient"
	"github.com/hquorum/hquorum/locate"
)

const (
	defaultTimeout = 5 * time.Second
	attempts       = 3 // with pauses of 300 ms together
	statesAtOnce   = 8
)

// Options are what a Catalog is told. Model and RPC are required.
type Options struct {
	// Model is kept up to date by somebody else, and Away says why it is not for the
	// moment; nil: it always is.
	Model *hbasemodel.Model
	Away  func() error
	// Parent is the cluster's (zookeeper.znode.parent): /hbase if it is empty.
	Parent string
	RPC    *hbaserpc.Client
	// Timeout bounds a question with all attempts: 5 s if it is 0.
	Timeout time.Duration
}

// Catalog asks the active master of a cluster. Make it with New.
type Catalog struct {
	o       Options
	quorum  *hbaseclient.Quorum
	silence hbaserpc.Silence // of the master
}

// New makes a Catalog.
func New(o Options) *Catalog {
	o.Parent = znodepaths.Parent(o.Parent)
	o.Timeout = cmp.Or(o.Timeout, defaultTimeout)
	return &Catalog{o: o, quorum: hbaseclient.NewQuorum(o.Model, o.Away)}
}

// Table describes a table. The error matches locate.ErrNoTable where there is none.
func (c *Catalog) Table(ctx context.Context, name payload.TableName) (*Table, error) {
	all, err := c.describe(ctx, []payload.TableName{name})
	switch {
	case err != nil:
		return nil, fmt.Errorf("describe %s: %w", name, err)
	case len(all) == 0:
		return nil, fmt.Errorf("describe %s: %w", name, locate.ErrNoTable)
	}
	return all[0], nil
}

// Some says which tables are wanted, and how many.
type Some struct {
	Prefix string // only names with this prefix
	After  string // only names behind this one
	Limit  int    // at most so many, all if it is 0
}

// Page is some of the tables, by name.
type Page struct {
	Rows  []*Table
	Total int    // how many fit, those on other pages too
	Next  string // ask for those after it, empty where there are no more
}

// Tables describes tables, without those of HBase itself.
func (c *Catalog) Tables(ctx context.Context, want Some) (*Page, error) {
	names, err := c.Names(ctx)
	if err != nil {
		return nil, err
	}
	names = slices.DeleteFunc(names, func(n payload.TableName) bool { return !strings.HasPrefix(n.String(), want.Prefix) })
	page := &Page{Total: len(names)}
	names = slices.DeleteFunc(names, func(n payload.TableName) bool { return want.After != "" && n.String() <= want.After })
	if want.Limit > 0 && len(names) > want.Limit {
		names = names[:want.Limit]
		page.Next = names[len(names)-1].String()
	}
	if len(names) == 0 { // no names would mean all tables
		return page, nil
	}
	if page.Rows, err = c.describe(ctx, names); err != nil {
		return nil, fmt.Errorf("describe tables: %w", err)
	}
	return page, nil
}

// Names gives the names of all tables, sorted, without those of HBase itself.
func (c *Catalog) Names(ctx context.Context) ([]payload.TableName, error) {
	ctx, cancel := context.WithTimeout(ctx, c.o.Timeout)
	defer cancel()
	var names hbaserpc.GetTableNamesResponse
	if err := c.ask(ctx, "GetTableNames", &hbaserpc.GetTableNamesRequest{}, &names); err != nil {
		return nil, fmt.Errorf("list tables: %w", err)
	}
	slices.SortFunc(names.Tables, func(a, b payload.TableName) int { return strings.Compare(a.String(), b.String()) })
	return names.Tables, nil
}

// describe asks for tables and their states. Tables that do not exist are left out.
func (c *Catalog) describe(ctx context.Context, names []payload.TableName) ([]*Table, error) {
	ctx, cancel := context.WithTimeout(ctx, c.o.Timeout)
	defer cancel()
	var described hbaserpc.GetTableDescriptorsResponse
	in := &hbaserpc.GetTableDescriptorsRequest{TableFilter: hbaserpc.TableFilter{Tables: names, IncludeSystem: true}}
	err := c.ask(ctx, "GetTableDescriptors", in, &described)
	if hbaserpc.HasClass(err, hbaserpc.TableNotFound) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	all := make([]*Table, len(described.Schemas))
	group, asking := errgroup.WithContext(ctx)
	group.SetLimit(statesAtOnce)
	for i := range described.Schemas {
		all[i] = Of(&described.Schemas[i])
		group.Go(func() (err error) {
			bug := supervisor.Catch(func() { all[i].State, err = c.state(asking, described.Schemas[i].Table) })
			return cmp.Or(bug, err)
		})
	}
	if err := group.Wait(); err != nil {
		supervisor.Rethrow(err)
		return nil, err
	}
	slices.SortFunc(all, func(a, b *Table) int { return strings.Compare(a.Name, b.Name) })
	return all, nil
}

// state asks for a table's state. Masters before 2.0 do not tell it: there the quorum
// does, which is the truth.
func (c *Catalog) state(ctx context.Context, name payload.TableName) (string, error) {
	var out hbaserpc.GetTableStateResponse
	err := c.ask(ctx, "GetTableState", &hbaserpc.TableRequest{Table: name}, &out)
	switch {
	case err == nil:
		return out.State.String(), nil
	case !errors.Is(err, hbaserpc.ErrRemote):
		return "", err
	}
	if tables, err := c.quorum.Tables(c.o.Parent); err == nil {
		for _, t := range tables.Rows {
			if t.Name == name.String() && t.Origin.Problem == "" {
				return t.State.String(), nil
			}
		}
	}
	return "", nil // such as a table that was dropped meanwhile
}

// ask calls a method of the active master, again where what hinders it passes.
func (c *Catalog) ask(ctx context.Context, method string, in, out hbaserpc.Message) error {
	return hbaserpc.Retry(ctx, hbaserpc.Retries{Attempts: attempts}, func(int) error {
		master, err := c.master()
		if err != nil {
			return err
		}
		err = hbaseclient.CallUnlessSilent(&c.silence, master, time.Now, func() error {
			_, err := c.o.RPC.Call(ctx, master.Address(), hbaserpc.MasterService, method, in, nil, out)
			return err
		})
		if err == nil || hbaserpc.HasClass(err, hbaserpc.TableNotFound) {
			return err
		}
		return &MasterError{master, err}
	})
}

// master gives the active master.
func (c *Catalog) master() (payload.ServerName, error) {
	var none payload.ServerName
	if err := c.quorum.Err(); err != nil {
		return none, err
	}
	v, err := c.quorum.Masters(c.o.Parent)
	switch {
	case err != nil:
		return none, fmt.Errorf("%w: the quorum has no HBase under %s: %w", ErrNoMaster, c.o.Parent, err)
	case v.Active == nil && len(v.Backups) > 0:
		return none, fmt.Errorf("%w: the quorum has no %s/master, though %d wait to be elected", ErrNoMaster, c.o.Parent, len(v.Backups))
	case v.Active == nil:
		return none, fmt.Errorf("%w: the quorum has no %s/master", ErrNoMaster, c.o.Parent)
	case v.Active.Server.Host == "":
		return none, fmt.Errorf("%w: %s: %s", ErrNoMaster, v.Active.Origin.Path, v.Active.Origin.Problem)
	}
	return v.Active.Server, nil
}
