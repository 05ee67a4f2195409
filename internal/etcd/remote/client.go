package remote

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap/zapcore"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/etcd/fault"
	"github.com/hquorum/hquorum/internal/etcd/finding"
	"github.com/hquorum/hquorum/internal/etcd/keyspace"
	"github.com/hquorum/hquorum/internal/etcd/zaplog"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// Config says how to reach an etcd. backend.ExternalConfig describes its fields.
type Config struct {
	Endpoints                    []string
	TLS                          TLS
	User, Password, PasswordFile string
	Prefix                       string
	MaxBuffer                    int
	DialTimeout                  time.Duration
	Log                          zerolog.Logger

	monitor *memberMonitor // set by reach
}

// TLS names PEM files, as backend.TLS does.
type TLS struct {
	CA, Cert, Key string
	Insecure      bool
}

// Client is the connection to an etcd that hquorum can use.
type Client struct {
	etcd.Conn
	PD      bool
	Version string // the oldest among the members that answered

	config Config
}

// Connect connects to a cluster, finds out what it can do, and refuses one that cannot do what is needed.
func Connect(ctx context.Context, c Config) (*Client, error) {
	client, s, err := reach(ctx, &c)
	if err != nil {
		return nil, err
	}
	findings := s.judge(c)
	if err := finding.Refuse(findings); err != nil {
		err = fmt.Errorf("%s at %s: %w", s.kind(), strings.Join(c.Endpoints, ","), err)
		return nil, errors.Join(err, client.Close())
	}
	for _, f := range findings {
		if f.Verdict != finding.Good {
			c.Log.Info().Str("found", f.Found).Str("verdict", string(f.Verdict)).Str("note", f.Note).Msg(f.Subject)
		}
	}
	if err := c.monitor.start(client, s.endpoints); err != nil {
		return nil, errors.Join(err, client.Close())
	}
	conn := etcd.Conn{
		Client: client, KV: pb.NewKVClient(client.ActiveConnection()),
		Lease:     pb.NewLeaseClient(client.ActiveConnection()),
		MaxTxnOps: cmp.Or(s.txnOps, externalTxnOps), MaxRequestBytes: cmp.Or(s.requestBytes, externalBytes),
		ClusterID: s.cluster, ProgressTrusted: progressTrusted(*s.oldest),
	}
	return &Client{c.monitor.terms.Bound(conn, c.monitor.leader.Load), s.pd, s.oldest.String(), c}, nil
}

// Endpoints returns all configured endpoints, including those that are not used at present.
func (c *Client) Endpoints() []string { return slices.Clone(c.config.Endpoints) }

// Members returns the members at the endpoints, as their last polls have found them.
func (c *Client) Members() (all []hbasemodel.EtcdMember) {
	for _, endpoint := range c.config.Endpoints {
		m := hbasemodel.EtcdMember{Endpoint: endpoint, Up: true}
		if _, silent := c.config.monitor.silent.Load(endpoint); silent {
			m.Up, m.Problem = false, "does not answer"
		}
		all = append(all, m)
	}
	return all
}

// Trouble returns the alarms of the cluster, or nil.
func (c *Client) Trouble() error { return c.config.monitor.problem.Get() }

// Warnings returns an error for each damaged member that the client avoids.
func (c *Client) Warnings() []error { return c.config.monitor.warnings() }

// Verify checks hquorum's keys at every endpoint, and avoids damaged members as long as another one is intact.
func (c *Client) Verify(ctx context.Context) error {
	return c.config.monitor.verify(ctx, c.ClusterID, c.config.Prefix)
}

// Close ends the polls and the connection.
func (c *Client) Close() error {
	c.config.monitor.close()
	return c.Client.Close()
}

// ReadFiles returns the error that Connect would find in the files that c names.
func (c Config) ReadFiles() error {
	if _, err := c.TLS.config(c.Endpoints); err != nil {
		return err
	}
	return c.readPassword()
}

// readPassword takes the password from PasswordFile, if there is one.
func (c *Config) readPassword() (err error) {
	if c.PasswordFile == "" {
		return nil
	}
	if c.Password, err = input.ReadSecret(c.PasswordFile); err != nil {
		return fmt.Errorf("%w: the password of --etcd-user: %w", fault.ErrRefused, err)
	}
	return nil
}

// reach connects and looks around. It completes c.
func reach(ctx context.Context, c *Config) (*clientv3.Client, survey, error) {
	if len(c.Endpoints) == 0 {
		return nil, survey{}, fmt.Errorf("%w: no endpoint given", fault.ErrUnreachable)
	}
	c.DialTimeout, c.Prefix = cmp.Or(c.DialTimeout, 5*time.Second), cmp.Or(c.Prefix, keyspace.DefaultPrefix)
	secrets, err := c.TLS.config(c.Endpoints)
	if err != nil {
		return nil, survey{}, err
	}
	if err := c.readPassword(); err != nil {
		return nil, survey{}, err
	}
	interceptors := []grpc.UnaryClientInterceptor{once}
	if c.PasswordFile != "" {
		interceptors = append(interceptors, login(func() (string, error) { return input.ReadSecret(c.PasswordFile) }))
	}
	c.monitor = newMemberMonitor(c.Endpoints, c.Log)
	dialing := []grpc.DialOption{
		grpc.WithDefaultCallOptions(grpc.MaxCallSendMsgSize(sendBytes), grpc.MaxCallRecvMsgSize(recvBytes)),
		grpc.WithChainUnaryInterceptor(interceptors...),
		grpc.WithContextDialer(c.monitor.dial), reconnect(),
	}
	if secrets != nil && !slices.ContainsFunc(c.Endpoints, plain) {
		dialing = append(dialing, grpc.WithTransportCredentials(renew(c.TLS, c.Endpoints, secrets, c.Log)))
	}
	// The client logs in during New, if there is a user.
	client, err := clientv3.New(clientv3.Config{
		Endpoints: c.Endpoints, TLS: secrets, Username: c.User, Password: c.Password,
		DialTimeout: c.DialTimeout, DialKeepAliveTime: 10 * time.Second, DialKeepAliveTimeout: 5 * time.Second,
		PermitWithoutStream: true,
		MaxCallSendMsgSize:  sendBytes,
		Logger:              zaplog.New(c.Log, zapcore.ErrorLevel, zaplog.Filter{}),
		DialOptions:         dialing,
	})
	if err != nil {
		return nil, survey{}, explain(*c, secrets, err)
	}
	s, err := inspect(ctx, client, secrets, *c)
	if err != nil {
		return nil, s, errors.Join(explain(*c, secrets, err), client.Close())
	}
	return client, s, nil
}

// The server decides how large a message may be, not the client.
const (
	sendBytes = 1<<31 - 1
	recvBytes = 1<<31 - 1
)
