package certs

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/input"
)

// Files are the files of a server's TLS, as they were when they were last good.
type Files struct {
	o      Options
	suites []uint16
	now    func() time.Time
	good   atomic.Pointer[tls.Config]
	leaf   atomic.Pointer[x509.Certificate]

	looking sync.Mutex // held by who looks at the files
	looked  time.Time
	told    time.Time // when the end of the certificate was told last
	seen    contents  // good or bad
}

// contents are the bytes of the files.
type contents struct{ identity, key, trust []byte }

func (c contents) equal(o contents) bool {
	return bytes.Equal(c.identity, o.identity) && bytes.Equal(c.key, o.key) && bytes.Equal(c.trust, o.trust)
}

// Open reads the files. The errors match ErrFiles.
func Open(o Options) (*Files, error) { return open(o, time.Now) }

func open(o Options, now func() time.Time) (*Files, error) {
	if err := o.check(); err != nil {
		return nil, err
	}
	suites, err := o.suites()
	if err != nil {
		return nil, err
	}
	f := &Files{o: o, suites: suites, now: now, looked: now()}
	if f.seen, err = f.read(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFiles, err)
	}
	if err := f.take(f.seen); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrFiles, err)
	}
	return f, nil
}

// Config returns what a server needs for handshakes. It follows the files.
func (f *Files) Config() *tls.Config {
	return &tls.Config{
		MinVersion: f.o.MinVersion,
		GetConfigForClient: func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
			f.look()
			good := f.good.Load()
			if !f.o.ClientAddress {
				return good, nil
			}
			from, _, err := net.SplitHostPort(hello.Conn.RemoteAddr().String())
			if err != nil {
				return nil, fmt.Errorf("the client has no address: %w", err)
			}
			one := good.Clone()
			one.VerifyConnection = func(s tls.ConnectionState) error {
				if len(s.PeerCertificates) == 0 {
					return nil
				}
				return s.PeerCertificates[0].VerifyHostname(from)
			}
			return one, nil
		},
	}
}

// NotAfter is when the certificate that is shown expires.
func (f *Files) NotAfter() time.Time { return f.leaf.Load().NotAfter }

// look reads the files again if that is due and nobody else does.
func (f *Files) look() {
	if !f.looking.TryLock() {
		return
	}
	defer f.looking.Unlock()
	now := f.now()
	if now.Sub(f.looked) < every {
		return
	}
	f.looked = now
	if leaf := f.leaf.Load(); now.Sub(f.told) >= daily && leaf.NotAfter.Sub(now) < soon {
		f.tell(leaf, "the TLS files are unchanged")
	}
	found, err := f.read()
	if err == nil && found.equal(f.seen) {
		return
	}
	if err != nil && f.seen.identity == nil {
		return // it has been told
	}
	f.seen = found
	if err == nil {
		err = f.take(found)
	}
	if err != nil {
		f.o.Log.Error().Err(err).Msg("the new TLS files cannot be used; the last good ones stay in use")
	}
}

// read returns what is in the files, empty if one cannot be read.
func (f *Files) read() (c contents, err error) {
	for _, file := range []struct {
		path string
		to   *[]byte
	}{{f.o.Identity.Path, &c.identity}, {f.o.Key, &c.key}, {f.o.Trust.Path, &c.trust}} {
		if file.path == "" {
			continue
		}
		if *file.to, err = input.ReadBytes(file.path); err != nil {
			var pe *fs.PathError
			if errors.As(err, &pe) {
				err = fmt.Errorf("%s: %w", file.path, pe.Err)
			}
			return contents{}, err
		}
	}
	return c, nil
}

// take puts files in force, or says what is wrong with them.
func (f *Files) take(c contents) error {
	cert, err := f.o.Identity.identity(c.identity, c.key)
	if err != nil {
		return f.o.Identity.failed(err)
	}
	config := &tls.Config{
		Certificates: []tls.Certificate{cert}, MinVersion: f.o.MinVersion, MaxVersion: f.o.MaxVersion, CipherSuites: f.suites,
		// A ticket would let in a client whose certificate is no longer trusted.
		SessionTicketsDisabled: true,
		Time:                   f.now,
	}
	if f.o.ClientAuth != None {
		if config.ClientCAs, err = f.o.Trust.trusted(c.trust); err != nil {
			return f.o.Trust.failed(err)
		}
		config.ClientAuth = tls.RequireAndVerifyClientCert
		if f.o.ClientAuth == Want {
			config.ClientAuth = tls.VerifyClientCertIfGiven
		}
	}
	text := "reloaded the TLS files"
	if f.good.Load() == nil {
		text = "loaded the TLS files"
	}
	f.leaf.Store(cert.Leaf)
	f.good.Store(config)
	f.tell(cert.Leaf, text)
	return nil
}

const (
	// soon is how long before its end a certificate is warned of, once daily.
	soon  = 14 * 24 * time.Hour
	daily = 24 * time.Hour
)

// tell logs what is in force. looking is held, or nobody looks yet.
func (f *Files) tell(leaf *x509.Certificate, text string) {
	f.told = f.now()
	event := f.o.Log.Info()
	switch left := leaf.NotAfter.Sub(f.now()); {
	case left <= 0:
		event, text = f.o.Log.Error(), text+", but the certificate has expired: clients refuse it"
	case left < soon:
		event, text = f.o.Log.Warn(), text+", but the certificate expires soon"
	}
	event.Stringer("subject", leaf.Subject).Stringer("issuer", leaf.Issuer).Strs("names", names(leaf)).
		Time("expires", leaf.NotAfter).Str("clients", string(f.o.ClientAuth)).Msg(text)
}

// names are those that clients can check.
func names(leaf *x509.Certificate) []string {
	all := append([]string(nil), leaf.DNSNames...)
	for _, ip := range leaf.IPAddresses {
		all = append(all, ip.String())
	}
	return all
}
