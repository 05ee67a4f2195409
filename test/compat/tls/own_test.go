package tls

import (
	"context"
	"errors"
	"io"
	"testing"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// TestOwnClient: hquorum's own client enters a ZooKeeper as it does an hquorum, and says
// the same where it does not get in.
func TestOwnClient(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	p := newPlace(t)
	ours, theirs := p.zooCfg(freePort(t), nil), p.zooCfg(freePort(t), nil)
	h, z := server(t, ours), zookeeper(t, theirs)
	me := p.client.Write(t, p.dir, "me.pem")
	old := p.ca.Issue(t, certstest.Spec{Name: "ann", NotAfter: time.Now().Add(-time.Hour)}).Write(t, p.dir, "old.pem")
	for name, at := range map[string]struct{ secure, plain string }{"hquorum": {at(portOf(ours)), h.Addr()}, "ZooKeeper": {at(portOf(theirs)), z.Addr()}} {
		ctx, cancel := context.WithTimeout(t.Context(), patience)
		defer cancel()
		s, err := zkclient.Connect(ctx, zkclient.Options{
			Servers: []string{at.secure}, Access: access.Access{TLS: certs.Client{CA: p.caPEM, Cert: me}.Config}, Timeout: 10 * time.Second, CallTimeout: 20 * time.Second,
		})
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		ids, err := s.WhoAmI(ctx)
		if err != nil || len(ids) != 2 {
			t.Errorf("%s: %v, %v", name, ids, err)
		}
		s.Close()
		for _, c := range []struct {
			address string
			files   certs.Client
			kind    error
		}{
			{at.plain, certs.Client{CA: p.caPEM, Cert: me}, access.ErrPlain},
			{at.secure, certs.Client{CA: p.caPEM}, access.ErrMissing},
			{at.secure, certs.Client{CA: p.caPEM, Cert: old}, access.ErrCertificate},
			{at.secure, certs.Client{CA: p.caPEM, Cert: me, ServerName: "zk1"}, access.ErrName},
			{at.secure, certs.Client{Cert: me}, access.ErrUntrusted},
		} {
			if err := knock(ctx, c.address, c.files); !errors.Is(err, c.kind) {
				t.Errorf("%s: %v, want %v", name, err, c.kind)
			}
		}
		if !access.Secure(ctx, at.secure) || access.Secure(ctx, at.plain) {
			t.Errorf("%s: which port speaks TLS is not seen", name)
		}
	}
}

// knock asks for a word, and says why there is none.
func knock(ctx context.Context, address string, files certs.Client) error {
	c, err := access.Access{TLS: files.Config}.Dial(ctx, "tcp", address)
	if err != nil {
		return err
	}
	defer c.Close()
	if _, err := io.WriteString(c, "srvr"); err != nil {
		return err
	}
	_, err = io.ReadAll(c)
	return err
}
