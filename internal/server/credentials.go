package server

import (
	"fmt"
	"strings"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/certs"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/sasl"
)

// credentials holds what a server needs to identify itself and to authenticate its clients.
type credentials struct {
	tls  *certs.Files // nil if TLS is off
	sasl *sasl.Server // nil if SASL is off
	// kerberos holds the keytab, the complete principal and the rules of sasl.
	kerberos sasl.Options
}

func readCredentials(o config.Options, log zerolog.Logger) (*credentials, error) {
	c := &credentials{}
	var err error
	if c.tls, err = openCerts(o.TLS, log); err != nil {
		return nil, err
	}
	return c, c.openSASL(o.SASL, log)
}

// openCerts reads the TLS files. It returns nil if TLS is off.
func openCerts(t config.TLS, log zerolog.Logger) (*certs.Files, error) {
	if !t.Wanted() {
		return nil, nil
	}
	o := t.Options
	o.Log = log.With().Str("part", "tls").Logger()
	err := readPassword(&o.Identity, t.CertPasswordFile)
	if err != nil {
		return nil, err
	}
	if o.ClientAuth == certs.None {
		o.Trust = certs.Store{}
	} else if err := readPassword(&o.Trust, t.CAPasswordFile); err != nil {
		return nil, err
	}
	if o.MinVersion, err = config.Version(t.MinVersion); err != nil {
		return nil, err
	}
	if o.MaxVersion, err = config.Version(t.MaxVersion); err != nil {
		return nil, err
	}
	return certs.Open(o)
}

// readPassword reads a store's password from file, unless file is empty. As in ZooKeeper, the file takes precedence
// over a password that is set directly.
func readPassword(s *certs.Store, file string) (err error) {
	if file == "" {
		return nil
	}
	if s.Password, err = input.ReadSecret(file); err != nil {
		err = fmt.Errorf("the password of %s: %w", s.Path, err)
	}
	return err
}

// openSASL reads the users or the keytab, unless SASL is off.
func (c *credentials) openSASL(s config.SASL, log zerolog.Logger) error {
	if !s.Wanted() {
		return nil
	}
	log = log.With().Str("part", "sasl").Logger()
	o := s.Options
	o.Users, o.Log = map[string]string{}, log
	for _, user := range s.UserList {
		name, password, _ := strings.Cut(user, "=") // Check has validated it
		o.Users[name] = password
	}
	if s.JAAS != "" {
		j, err := config.ReadJAAS(s.JAAS, s.Section)
		if err != nil {
			return err
		}
		if j.Keytab != "" && len(j.Users) > 0 {
			log.Warn().Msg("the JAAS section has a keytab, so its DIGEST-MD5 users cannot log in, as in ZooKeeper")
		}
		if len(j.Ignored) > 0 {
			log.Warn().Strs("options", j.Ignored).Msg("ignoring unsupported options in the JAAS section")
		}
		o.Users, o.Keytab, o.Principal = j.Users, j.Keytab, j.Principal
	}
	server, err := sasl.Open(o)
	if err != nil {
		return err
	}
	event := log.Info().Str("mechanism", server.Mechanism())
	if p := server.Principal(); p != "" {
		event = event.Str("principal", p)
	}
	event.Msg("SASL authentication is enabled")
	c.sasl, c.kerberos = server, sasl.Options{Keytab: o.Keytab, Principal: server.Principal(), Rules: o.Rules}
	return nil
}
