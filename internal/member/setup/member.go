package setup

import (
	"cmp"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/member/founding"
	"github.com/hquorum/hquorum/internal/member/roster"
)

// Member has the fields of backend.Member, which describes them.
type Member struct {
	List                              []string
	SecretFile, Name, Listen, Cluster string
	Existing                          bool
	Token                             string
	Discovery                         Discovery
	TLS                               TLS
}

// Discovery has the fields of backend.Discovery.
type Discovery struct {
	Token     string
	Endpoints []string
}

// TLS has the fields of backend.TLS.
type TLS struct {
	CA, Cert, Key string
	Insecure      bool
}

// Alone: there is no cluster, and no port.
func (m Member) Alone() bool {
	return !m.Listed() && m.Listen == "" && m.Cluster == "" && len(m.Discovery.Endpoints) == 0
}

// Listed reports whether m has a member list.
func (m Member) Listed() bool { return len(m.List) > 0 }

// Label returns the token of the initial cluster.
func (m Member) Label() string { return cmp.Or(m.Token, founding.DefaultName) }

// Check returns the reason why m cannot start, as far as that can be told without writing anything and without a
// connection. empty means that the member has no data yet.
func (m Member) Check(empty bool, log zerolog.Logger) error {
	own, err := m.Place()
	if err != nil {
		return err
	}
	if empty {
		if err := own.CheckNameIsUnique(roster.ThisMachine()); err != nil {
			return err
		}
	}
	if _, err := m.readFiles(); err != nil {
		return err
	}
	if warning := m.CertificateEnds(time.Now()); warning != nil {
		log.Warn().Msg(warning.Error())
	}
	return m.checkCertificate(own, time.Now())
}

// Warn logs what is questionable about a member that starts.
func (m Member) Warn(own Place, log zerolog.Logger) {
	if m.Exposed(own) {
		log.Warn().Stringer("address", &own.Listen).Msg(ExposedWarning)
	}
	if err := cmp.Or(m.checkCertificate(own, time.Now()), own.CheckNameIsUnique(roster.ThisMachine())); err != nil {
		log.Warn().Msg(err.Error())
	}
}
