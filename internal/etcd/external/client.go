package external

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap/zapcore"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/api/membership"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/etcd/verify"
	"github.com/hquorum/hquorum/internal/etcd/zaplog"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/shim/store/etcd"
)

// Config describes how to reach an etcd. backend.ExternalConfig describes its fields.
type Config struct {
	Endpoints                    []string
	TLS                          TLS
	User, Password, PasswordFile string
	Prefix                       string
	MaxBuffer                    int
	DialTimeout                  time.Duration
	NoCompaction                 bool
	Log                          zerolog.Logger

	dialer *endpointDialer // set by dialAndInspect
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

	config  Config
	monitor *monitor
	polled  []*grpc.ClientConn // one for each endpoint
	// inventory is started only for compaction or by Describe, so that short-lived commands do not load etcd with its
	// requests.
	inventory sync.Once
}

// Connect connects to a cluster, finds out what it can do, and returns an error if that is not enough for hquorum.
func Connect(ctx context.Context, c Config) (*Client, error) {
	client, s, err := dialAndInspect(ctx, &c)
	if err != nil {
		return nil, err
	}
	findings := s.evaluate(c)
	if err := fault.Refuse(findings); err != nil {
		err = fmt.Errorf("%s at %s: %w", s.kind(), strings.Join(c.Endpoints, ","), err)
		return nil, errors.Join(err, client.Close())
	}
	for _, f := range findings {
		if f.Verdict != fault.Good {
			c.Log.Info().Str("found", f.Found).Str("verdict", string(f.Verdict)).Str("note", f.Note).Msg(f.Subject)
		}
	}
	return newClient(client, s, c)
}

// newClient starts the polls. It closes client if it fails.
func newClient(client *clientv3.Client, s inspection, config Config) (*Client, error) {
	m := &monitor{
		prefix: config.Prefix, endpoints: s.initialEndpoints(), use: client.SetEndpoints,
		disconnect: config.dialer.disconnect, log: config.Log,
		members: s.members, history: s.history, cluster: s.cluster, pd: s.pd,
	}
	c := &Client{PD: s.pd, Version: s.oldest.String(), config: config, monitor: m, Conn: etcd.Conn{
		Client: client, KV: pb.NewKVClient(client.ActiveConnection()),
		Lease:     pb.NewLeaseClient(client.ActiveConnection()),
		MaxTxnOps: cmp.Or(s.txnOps, externalTxnOps), MaxRequestBytes: cmp.Or(s.requestBytes, externalBytes),
		ClusterID: s.cluster, ProgressTrusted: progressTrusted(*s.oldest) && !proxied(s.members),
	}}
	for _, e := range m.endpoints {
		conn, err := client.Dial(e.name)
		if err != nil {
			return nil, errors.Join(err, c.disconnect())
		}
		e.conn, c.polled = conn, append(c.polled, conn)
	}
	m.start()
	c.Conn = m.terms.Bound(c.Conn, m.toLeader)
	if !config.NoCompaction {
		m.written = &writeCounter{KVClient: c.KV, prefix: config.Prefix}
		c.KV = m.written
		c.startInventory()
	}
	return c, nil
}

func (c *Client) startInventory() {
	c.inventory.Do(func() { c.monitor.keepInventory(c.Client.ActiveConnection(), c.config.TLS) })
}

// Describe returns etcd as the last polls found it. It fills in Etcd and EtcdUnlisted, and Survives for etcd alone.
func (c *Client) Describe() membership.Membership {
	c.startInventory()
	return c.monitor.describe()
}

// Status returns the last status of an endpoint, which the caller must not change, and the alarms of the cluster. The
// status is nil if the endpoint is silent.
func (c *Client) Status(endpoint string) (s *pb.StatusResponse, alarms []string) {
	c.monitor.mu.Lock()
	defer c.monitor.mu.Unlock()
	for _, e := range c.monitor.endpoints {
		if e.name == endpoint && !e.silent {
			s = e.status
		}
	}
	return s, slices.Clone(c.monitor.alarms)
}

// CertificateEnds returns when the client's certificate or its trust expires, as the files are now, or the zero time.
func (c *Client) CertificateEnds() time.Time { return c.config.TLS.ends() }

// Trouble returns why etcd refuses hquorum's writes, or nil.
func (c *Client) Trouble() error { return c.monitor.trouble() }

// Warnings returns an error for each damaged member that the client avoids.
func (c *Client) Warnings() []error { return c.monitor.warnings() }

// Flush returns how long the disks of etcd's members take while reads wait, or 0 unless a majority is known to work.
func (c *Client) Flush() time.Duration {
	c.startInventory()
	return time.Duration(c.monitor.flush.Load())
}

// Verify checks hquorum's keys at every endpoint, and avoids damaged members as long as another one is intact.
func (c *Client) Verify(ctx context.Context) error { return c.monitor.verify(ctx) }

// Close ends the polls and the connection.
func (c *Client) Close() error {
	c.inventory.Do(func() {}) // it must not start later
	c.monitor.close()
	if c.monitor.written != nil {
		ctx, cancel := context.WithTimeout(context.Background(), pollInterval)
		defer cancel()
		c.monitor.written.save(ctx, pb.NewKVClient(c.Client.ActiveConnection()), minWritten)
	}
	return c.disconnect()
}

func (c *Client) disconnect() (err error) {
	for _, conn := range c.polled {
		err = errors.Join(err, conn.Close())
	}
	return errors.Join(err, c.Client.Close())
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

// dialAndInspect connects to etcd and inspects it. It fills in the defaults, the password and the dialer of c.
func dialAndInspect(ctx context.Context, c *Config) (*clientv3.Client, inspection, error) {
	if len(c.Endpoints) == 0 {
		return nil, inspection{}, fmt.Errorf("%w: no endpoint given", fault.ErrUnreachable)
	}
	c.DialTimeout, c.Prefix = cmp.Or(c.DialTimeout, 5*time.Second), cmp.Or(c.Prefix, verify.DefaultPrefix)
	secrets, err := c.TLS.config(c.Endpoints)
	if err != nil {
		return nil, inspection{}, err
	}
	if err := c.readPassword(); err != nil {
		return nil, inspection{}, err
	}
	interceptors := []grpc.UnaryClientInterceptor{noTxnRetry, singleLogin()}
	if c.PasswordFile != "" {
		interceptors = append(interceptors, withCurrentPassword(func() (string,
			error) {
			return input.ReadSecret(c.PasswordFile)
		}))
	}
	c.dialer = &endpointDialer{}
	dialing := []grpc.DialOption{
		grpc.WithDefaultCallOptions(grpc.MaxCallSendMsgSize(sendBytes), grpc.MaxCallRecvMsgSize(recvBytes)),
		grpc.WithChainUnaryInterceptor(interceptors...),
		grpc.WithContextDialer(c.dialer.dial), reconnect(),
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
		return nil, inspection{}, explain(*c, secrets, err)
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
