// Command zetta is a small database that stands in HBase's place: HBase's own
// clients create tables in it, write and read them, and go on when its servers die.
// All that makes a cluster of its processes is hquorum. README.md tells how to try it.
package main

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"os/signal"
	"path/filepath"
	"strconv"
	"sync"
	"syscall"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum"
	"github.com/hquorum/hquorum/examples/zetta/master"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

type options struct {
	etcd    []string
	listen  string
	port    uint16
	host    string
	data    string
	prefix  string
	parent  string
	timeout time.Duration
	verbose bool

	masters, servers int // of serve
}

func main() {
	zerolog.TimeFieldFormat = zerolog.TimeFormatUnixMs
	signal.Ignore(syscall.SIGPIPE) // whoever reads the log may go
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	context.AfterFunc(ctx, stop) // a second signal ends the program at once
	if command().ExecuteContext(ctx) != nil {
		os.Exit(1)
	}
}

func command() *cobra.Command {
	var o options
	root := &cobra.Command{
		Use:          "zetta",
		Short:        "A small Go database in HBase's place, on hquorum",
		SilenceUsage: true,
	}
	f := root.PersistentFlags()
	f.StringVar(&o.data, "data", "zetta-data", "directory of the regions, shared by all processes, as HDFS is by HBase's")
	f.StringVar(&o.host, "host", "localhost", "this machine, as clients know it")
	f.StringVar(&o.prefix, "prefix", "/hquorum/", "hquorum's prefix in etcd")
	f.StringVar(&o.parent, "parent", "", "zookeeper.znode.parent (default: /hbase, unless HBase uses that)")
	f.DurationVar(&o.timeout, "timeout", 5*time.Second, "session timeout: how long after a crash others take over")
	f.BoolVar(&o.verbose, "verbose", false, "log each connection too")

	var clients string // another default than the others' --listen
	serve := &cobra.Command{
		Use:   "serve",
		Short: "A whole cluster in one process: hquorum with an etcd of its own, masters and region servers",
		Example: `  zetta serve                                  # then point HBase's client at localhost:2181
  zetta serve --listen 127.0.0.1:0 --data /tmp/z
  hquorum status --zk localhost:2181           # what hquorum makes of it`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			o.listen = clients
			err := o.serve(cmd.Context())
			if !errors.Is(err, syscall.EADDRINUSE) || cmd.Flags().Changed("listen") {
				return err
			}
			cmd.PrintErrf("%s is taken, so zetta uses a free port. Give its clients the address below.\n", clients)
			o.listen = "127.0.0.1:0"
			return o.serve(cmd.Context())
		},
	}
	serve.Flags().StringVar(&clients, "listen", "127.0.0.1:2181", "where clients that speak ZooKeeper's protocol connect, host:port")
	serve.Flags().IntVar(&o.masters, "masters", 2, "how many masters")
	serve.Flags().IntVar(&o.servers, "regionservers", 3, "how many region servers")

	one := func(use, short string, run func(context.Context, *hquorum.Quorum) error) *cobra.Command {
		c := &cobra.Command{
			Use: use, Short: short, Args: cobra.NoArgs,
			Example: fmt.Sprintf("  zetta %s --etcd 127.0.0.1:2379 --data /srv/zetta", use),
			RunE: func(cmd *cobra.Command, _ []string) error {
				return o.within(cmd.Context(), hquorum.Options{Endpoints: o.etcd}, run)
			},
		}
		c.Flags().StringSliceVar(&o.etcd, "etcd", nil, "endpoints of the etcd or PD that hquorum keeps its state in, host:port")
		c.Flags().Uint16Var(&o.port, "port", 0, "the port of the RPC; 0 is any")
		c.Flags().StringVar(&o.listen, "listen", "", "also be a server of the quorum for clients, host:port")
		_ = c.MarkFlagRequired("etcd") // it is defined above
		return c
	}
	root.AddCommand(serve,
		one("master", "One master: the active one, or one that waits to be", o.master),
		one("regionserver", "One region server", o.regionServer))
	return root
}

// within runs something in a process that is a server of the quorum.
func (o *options) within(ctx context.Context, q hquorum.Options, run func(context.Context, *hquorum.Quorum) error) (err error) {
	q.Prefix, q.Parent, q.Listen, q.SessionTimeout = o.prefix, o.parent, o.listen, o.timeout
	q.Server.Whitelist = []string{"*"} // so that hquorum doctor sees all there is to see
	log := o.log()
	q.Log = log.Level(zerolog.WarnLevel)
	quorum, err := hquorum.Open(ctx, q)
	if err != nil {
		return err
	}
	var watching sync.WaitGroup
	defer watching.Wait()
	defer func() { err = errors.Join(err, quorum.Close()) }()
	if a := quorum.Addr(); a != nil {
		log.Info().Stringer("address", a).Msg("the quorum serves ZooKeeper's protocol")
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watching.Go(func() { // until quorum.Close
		<-quorum.Done()
		cancel(quorum.Err())
	})
	err = run(ctx, quorum)
	if why := quorum.Err(); why != nil {
		err = errors.Join(err, why)
	}
	return err
}

func (o *options) log() zerolog.Logger {
	level := zerolog.InfoLevel
	if o.verbose {
		level = zerolog.DebugLevel
	}
	return zerolog.New(zerolog.ConsoleWriter{Out: os.Stderr, TimeFormat: "15:04:05.000", NoColor: true}).Level(level).With().Timestamp().Logger()
}

// serve runs a whole cluster, with an etcd of its own.
func (o *options) serve(ctx context.Context) error {
	return o.within(ctx, hquorum.Options{Dir: filepath.Join(o.data, "etcd")}, o.cluster)
}

// cluster runs masters and region servers until ctx ends. A region server that loses its
// place, as after a pause of the whole process, is followed by another one: between
// processes that is the task of whoever starts them.
func (o *options) cluster(ctx context.Context, q *hquorum.Quorum) error {
	ctx, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	office, retire := context.WithCancel(context.WithoutCancel(ctx))
	defer retire()
	var masters, servers sync.WaitGroup
	for range o.masters {
		masters.Go(func() { fail(o.master(office, q)) })
	}
	for range o.servers {
		servers.Go(func() {
			err := o.regionServer(ctx, q)
			for errors.Is(err, errLost) && ctx.Err() == nil {
				err = o.regionServer(ctx, q)
			}
			fail(err)
		})
	}
	servers.Wait() // the masters go last, as HBase's do
	retire()
	masters.Wait()
	if err := context.Cause(ctx); !errors.Is(err, context.Canceled) {
		return err
	}
	return nil
}

// listener gives a port, and the name under which others find it. The start code
// tells this server from any that had the same port before.
func (o *options) listener() (net.Listener, payload.ServerName, error) {
	l, err := net.Listen("tcp", net.JoinHostPort(o.host, strconv.Itoa(int(o.port))))
	if err != nil {
		return nil, payload.ServerName{}, err
	}
	port := l.Addr().(*net.TCPAddr).Port
	return l, payload.ServerName{Host: o.host, Port: uint16(port), StartCode: time.Now().UnixMilli()}, nil
}

// master runs a master.
func (o *options) master(ctx context.Context, q *hquorum.Quorum) error {
	l, name, err := o.listener()
	if err != nil {
		return err
	}
	log := o.log()
	log.Info().Stringer("server", name).Msg("master")
	m := master.New(master.Options{Server: name, Quorum: q, Parent: o.parent, Dir: o.regions(), Log: log})
	hbaserpc.HandleRegistry(m.RPC(), registry{q, o.parent})
	served := make(chan error, 1)
	var serving sync.WaitGroup
	serving.Go(func() { served <- m.Serve(l) })
	defer serving.Wait()
	defer m.Close()
	select {
	case err := <-served:
		return err
	case err := <-m.Failed():
		return err
	case <-ctx.Done():
		return nil
	}
}

// regions is the directory of the tables.
func (o *options) regions() string { return filepath.Join(o.data, "tables") }
