package kerberos

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net"
	"os"
	"strings"
	"time"

	"github.com/jcmturner/gokrb5/v8/iana/nametype"
	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/base/krb5"
)

// spare is how long a ticket must be good for to be used once more.
const spare = time.Minute

// Options say whose credentials are used. All of them may be empty.
type Options struct {
	// Keytab is a file with keys of Principal, name@REALM or name/host@REALM; without
	// a realm it is krb5.conf's default_realm. Without a Principal it is the first in
	// the file. The host _HOST stands for this machine's name.
	Keytab, Principal string
	// Cache is a credentials cache, with or without FILE: in front; it counts where
	// there is no Keytab. If it is empty it is KRB5CCNAME, else default_ccache_name, else /tmp/krb5cc_UID.
	// Principal, if it is said, must be the cache's.
	Cache string
	// Config is krb5.conf: KRB5_CONFIG if it is empty, else /etc/krb5.conf.
	Config string
	// Dial makes connections to KDCs; nil is net.Dialer's. Calls for different KDCs may overlap.
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// Client gets tickets for one principal. Make it with Open.
type Client struct {
	o     Options
	conf  *krb5.Config
	who   principal // of the keytab; of the cache as it was last read
	now   func() time.Time
	turn  chan struct{} // holds one token; who has it may ask, and touch what is below
	tgt   *ticket       // from a login with the keytab, or from the cache
	known map[string]*ticket
	// answered has the KDC that answered last, by realm.
	answered map[string]string
}

// Open reads the files that options name, and does not ask the KDC yet. The error
// matches ErrOptions or ErrNoCredentials.
func Open(o Options) (*Client, error) {
	if o.Dial == nil {
		o.Dial = new(net.Dialer).DialContext
	}
	conf, err := krb5.ReadConfig(o.Config)
	if err != nil {
		return nil, fmt.Errorf("%w: krb5.conf: %w", ErrOptions, err)
	}
	conf.LibDefaults.DefaultTGSEnctypeIDs = krb5.PreferredEncTypes()
	if o.Keytab == "" {
		o.Cache = cmp.Or(o.Cache, os.Getenv("KRB5CCNAME"), defaultCache(conf.Cache, javaCache()))
	}
	c := &Client{o: o, conf: conf, now: time.Now, turn: make(chan struct{}, 1), known: map[string]*ticket{}}
	c.answered = map[string]string{}
	c.turn <- struct{}{}
	if o.Keytab != "" {
		c.who, _, err = c.keys()
	} else {
		c.who, _, err = c.cached()
	}
	if err != nil {
		return nil, err
	}
	return c, nil
}

// Principal is whose credentials the client has, name@REALM or name/host@REALM; of a
// cache, what it had when it was last read.
func (c *Client) Principal() string {
	<-c.turn
	defer func() { c.turn <- struct{}{} }()
	return c.who.String()
}

// Begin gets a ticket for service/host, from what is kept or from the KDC, and begins
// an exchange with that server. host may have @REALM behind it; else the realm is
// krb5.conf's for the host (domain_realm), or the client's own.
func (c *Client) Begin(ctx context.Context, service, host string) (*Exchange, error) {
	select {
	case <-c.turn:
		defer func() { c.turn <- struct{}{} }()
	case <-ctx.Done():
		return nil, fmt.Errorf("%w: a ticket for %s/%s: %w", ErrKDC, service, host, ctx.Err())
	}
	host, realm, said := strings.Cut(host, "@")
	if !said {
		realm = c.conf.ResolveRealm(host)
	}
	if service == "" || host == "" || said && realm == "" || strings.ContainsAny(service+host, "/@ ") {
		return nil, fmt.Errorf("%w: %q of %q is not a host-based service", ErrOptions, service, host)
	}
	to := principal{types.PrincipalName{NameType: nametype.KRB_NT_SRV_HST, NameString: []string{service, host}}, realm}
	t, err := c.ticket(ctx, to)
	if err != nil {
		return nil, err
	}
	return begin(t, c.now())
}

// For returns a function that begins an exchange with the server of that service at a host, as
// access.Access.SASL wants it. The service of ZooKeeper and hquorum is "zookeeper".
func (c *Client) For(service string) func(ctx context.Context, host string) (access.Exchange, error) {
	return func(ctx context.Context, host string) (access.Exchange, error) {
		exchange, err := c.Begin(ctx, service, host)
		if err != nil {
			return nil, err // with a nil *Exchange the interface would not be nil
		}
		return exchange, nil
	}
}

// ticket gives a ticket for a service.
func (c *Client) ticket(ctx context.Context, to principal) (*ticket, error) {
	var cached []*ticket
	if c.o.Keytab == "" {
		who, all, err := c.cached()
		if err != nil {
			return nil, err
		}
		c.become(who)
		cached, c.tgt = all, find(all, grantor(who.realm, who.realm), c.now())
	}
	to.realm = cmp.Or(to.realm, c.who.realm)
	var inCache []byte
	t := find(cached, to, c.now())
	if t != nil {
		inCache = t.ticket.EncPart.Cipher
	}
	if known := c.known[to.String()]; known != nil && known.good(c.now()) && bytes.Equal(known.inCache, inCache) {
		t = known
	}
	var err error
	switch {
	case t == nil:
		t, err = c.fetch(ctx, to)
	case t.unproven.Load() && t.replaceable(c.now()):
		t = c.replace(ctx, t)
	}
	if err != nil {
		return nil, err
	}
	t.inCache, c.known[to.String()] = inCache, t
	return t, nil
}

// replace returns a new ticket in place of one that a server did not accept, because that server may have a new key.
// The connection may also just have broken, so it returns the old ticket if the KDC gives none in half the time.
func (c *Client) replace(ctx context.Context, old *ticket) *ticket {
	if deadline, ok := ctx.Deadline(); ok {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, time.Until(deadline)/2)
		defer cancel()
	}
	t, _ := c.fetch(ctx, old.service)
	old.asked = c.now()
	return cmp.Or(t, old)
}

// fetch asks the KDC for a ticket, and logs in first if necessary.
func (c *Client) fetch(ctx context.Context, to principal) (*ticket, error) {
	maps.DeleteFunc(c.known, func(_ string, old *ticket) bool { return !old.good(c.now()) })
	if c.tgt == nil || !c.tgt.good(c.now()) {
		if c.o.Keytab == "" {
			return nil, fmt.Errorf("%w: the ticket of %s in %s has expired, or there is none: kinit again",
				ErrNoCredentials, c.who, c.o.Cache)
		}
		tgt, err := c.login(ctx)
		if err != nil {
			return nil, err
		}
		c.tgt = tgt
	}
	t, err := c.granted(ctx, c.tgt, to)
	if errors.Is(err, ErrRefused) && c.tgt.replaceable(c.now()) {
		c.tgt = nil // the KDC itself may have a new key
	}
	return t, err
}

// become forgets the tickets of who was there before, if that is somebody else.
func (c *Client) become(who principal) {
	if !who.is(c.who) {
		clear(c.known)
	}
	c.who = who
}

// granted gets a ticket from the KDC of the service's realm.
func (c *Client) granted(ctx context.Context, tgt *ticket, to principal) (*ticket, error) {
	if to.realm != c.who.realm {
		var err error
		if tgt, err = c.grant(ctx, tgt, c.who.realm, grantor(to.realm, c.who.realm)); err != nil {
			return nil, fmt.Errorf("a ticket for the realm %s: %w", to.realm, err)
		}
	}
	return c.grant(ctx, tgt, to.realm, to)
}
