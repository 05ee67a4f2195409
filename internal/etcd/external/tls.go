package external

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"
	"google.golang.org/grpc/credentials"

	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// config returns nil when no endpoint wants TLS.
func (t TLS) config(endpoints []string) (*tls.Config, error) {
	wanted := t != TLS{}
	for _, endpoint := range endpoints {
		wanted = wanted || strings.HasPrefix(endpoint, "https://")
	}
	if !wanted {
		return nil, nil
	}
	if (t.Cert == "") != (t.Key == "") {
		return nil, fmt.Errorf("%w: TLS files: a certificate and its key are both needed, and one of them is missing",
			fault.ErrRefused)
	}
	config, err := certs.Client{CA: t.CA, Cert: t.Cert, Key: t.Key, Insecure: t.Insecure}.Config()
	if err != nil {
		return nil, fmt.Errorf("%w: TLS files: %w", fault.ErrRefused, err)
	}
	return config, nil
}

// ends returns when the first certificate of Cert's chain, or the last authority of CA, expires. It returns the zero
// time if there is neither.
func (t TLS) ends() time.Time {
	ends := expiries(t.Cert)
	if authorities := expiries(t.CA); authorities != nil {
		ends = append(ends, slices.MaxFunc(authorities, time.Time.Compare))
	}
	if ends == nil {
		return time.Time{}
	}
	return slices.MinFunc(ends, time.Time.Compare)
}

// expiries returns when the certificates in a PEM file expire.
func expiries(file string) (all []time.Time) {
	text, _ := input.ReadBytes(file) // the next handshake reports a file that is broken
	for block, rest := pem.Decode(text); block != nil; block, rest = pem.Decode(rest) {
		if cert, err := x509.ParseCertificate(block.Bytes); err == nil {
			all = append(all, cert.NotAfter)
		}
	}
	return all
}

// plain says of an endpoint that it has no TLS, whatever the files.
func plain(endpoint string) bool { return strings.HasPrefix(endpoint, "http://") }

// renewed are credentials that read the files again for every connection, so that
// they can be replaced while the process runs. What is broken is logged; the last
// good files stay in force.
type renewed struct {
	credentials.TransportCredentials // what New was given, for all but handshakes

	files     TLS
	endpoints []string
	log       zerolog.Logger

	mu   sync.Mutex
	last *tls.Config
}

func renew(files TLS, endpoints []string, first *tls.Config, log zerolog.Logger) credentials.TransportCredentials {
	return &renewed{TransportCredentials: credentials.NewTLS(first), files: files, endpoints: endpoints, log: log, last: first}
}

// ClientHandshake implements credentials.TransportCredentials.
func (r *renewed) ClientHandshake(ctx context.Context, authority string, conn net.Conn) (net.Conn, credentials.AuthInfo, error) {
	return credentials.NewTLS(r.config()).ClientHandshake(ctx, authority, conn)
}

func (r *renewed) config() *tls.Config {
	r.mu.Lock()
	defer r.mu.Unlock()
	fresh, err := r.files.config(r.endpoints)
	if err != nil {
		r.log.Error().Err(err).Msg("the new TLS files for etcd cannot be used; the last good ones stay in use")
		return r.last
	}
	r.last = fresh
	return fresh
}

// Clone implements credentials.TransportCredentials. Nothing of it ever changes
// but what is to be shared.
func (r *renewed) Clone() credentials.TransportCredentials { return r }
