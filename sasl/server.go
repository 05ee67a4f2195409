package sasl

import (
	"errors"
	"fmt"
	"time"

	"github.com/rs/zerolog"
)

// ErrRefused is in every error of an Exchange; the text behind it says why.
var ErrRefused = errors.New("sasl: refused")

func refuse(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrRefused, fmt.Errorf(format, args...))
}

// Mechanisms.
const (
	DigestMD5 = "DIGEST-MD5"
	GSSAPI    = "GSSAPI"
)

// Options configure a Server: a Keytab, or else Users.
type Options struct {
	// Users are DIGEST-MD5's, with their passwords.
	Users map[string]string
	// SuperPassword replaces that of the user "super", if there is that user
	// (zookeeper.SASLAuthenticationProvider.superPassword).
	SuperPassword string
	// Keytab is the file with the keys of Principal, service/host@REALM. Without a
	// realm it is that of the keytab's only entry with such a name. The host _HOST stands for this machine's name.
	Keytab, Principal string
	// RemoveHost and RemoveRealm are kerberos.removeHostFromPrincipal and
	// removeRealmFromPrincipal; Rules is security.auth_to_local, empty for DEFAULT.
	RemoveHost, RemoveRealm bool
	Rules                   string
	Log                     zerolog.Logger
}

// Server begins exchanges of one mechanism.
type Server struct {
	names    names
	users    map[string]string
	kerberos *acceptor // nil: DIGEST-MD5
}

// Open returns a Server, or what is wrong with its options.
func Open(o Options) (*Server, error) {
	rules, err := parseRules(o.Rules)
	if err != nil {
		return nil, err
	}
	s := &Server{users: map[string]string{}, names: names{rules: rules, removeHost: o.RemoveHost, removeRealm: o.RemoveRealm}}
	if o.Keytab != "" {
		if s.kerberos, err = newAcceptor(o.Keytab, o.Principal, time.Now, o.Log); err != nil {
			return nil, err
		}
		s.names.realm = s.kerberos.realm
		return s, nil
	}
	if len(o.Users) == 0 {
		return nil, fmt.Errorf("sasl: neither a keytab nor users")
	}
	for user, password := range o.Users {
		if _, err := s.names.of(user); err != nil {
			return nil, fmt.Errorf("sasl: the user %q: %w", user, err)
		}
		if user == "super" && o.SuperPassword != "" {
			password = o.SuperPassword
		}
		s.users[user] = password
	}
	return s, nil
}

// Mechanism is DigestMD5 or GSSAPI.
func (s *Server) Mechanism() string {
	if s.kerberos != nil {
		return GSSAPI
	}
	return DigestMD5
}

// Principal is the server's own, empty with DIGEST-MD5.
func (s *Server) Principal() string {
	if s.kerberos == nil {
		return ""
	}
	return s.kerberos.principal()
}

// Begin makes the Exchange of a connection.
func (s *Server) Begin() Exchange {
	if s.kerberos != nil {
		return &gssExchange{server: s}
	}
	return &digestExchange{server: s}
}
