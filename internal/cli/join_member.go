package cli

import (
	"crypto/tls"
	"fmt"
	"net"
	"strings"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/certs"
	jaas "github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
	"github.com/hquorum/hquorum/kerberos"
)

// ensembleLogin holds the TLS and SASL settings with which the servers of a ZooKeeper ensemble connect to each other.
type ensembleLogin struct {
	secrets certs.Client
	jaas    string
	section string
}

func (m *ensembleLogin) register(flags *pflag.FlagSet) {
	flags.StringVar(&m.secrets.CA, "quorum-cacert", "", "CA certificates of the ensemble's servers, if they use TLS among themselves (sslQuorum)")
	flags.StringVar(&m.secrets.Cert, "quorum-cert", "", "client certificate for them")
	flags.StringVar(&m.secrets.Key, "quorum-key", "", "key of --quorum-cert")
	flags.StringVar(&m.jaas, "quorum-jaas", "", "JAAS file with which the ensemble's servers log in to each other (quorum.auth.enableSasl)")
	flags.StringVar(&m.section, "quorum-jaas-section", "QuorumLearner", "section of --quorum-jaas (quorum.auth.learner.saslLoginContext)")
}

func (m *ensembleLogin) dialer() (ensemble.Dialer, error) {
	var dialer ensemble.Dialer = &net.Dialer{}
	if m.secrets != (certs.Client{}) {
		config, err := m.secrets.Config()
		if err != nil {
			return nil, fmt.Errorf("--quorum-cacert, --quorum-cert, --quorum-key: %w", err)
		}
		dialer = &tls.Dialer{Config: config}
	}
	if m.jaas == "" {
		return dialer, nil
	}
	who, err := jaas.ReadLogin(m.jaas, m.section)
	if err != nil {
		return nil, fmt.Errorf("--quorum-jaas: %w", err)
	}
	if who.Keytab == "" {
		return ensemble.LoginDialer{Dialer: dialer, Begin: who.BeginMember}, nil
	}
	tickets, err := kerberos.Open(kerberos.Options{Keytab: who.Keytab, Principal: who.Principal})
	if err != nil {
		return nil, fmt.Errorf("--quorum-jaas: %w", err)
	}
	// The principals of all servers have the same service name, and differ only in the host.
	service, _, _ := strings.Cut(who.Principal, "/")
	return ensemble.LoginDialer{Dialer: dialer, Begin: tickets.For(service)}, nil
}
