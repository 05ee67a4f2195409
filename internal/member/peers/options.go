package peers

import (
	"time"

	"github.com/rs/zerolog"
)

// Options has the fields of the public backend.Member, which describes them.
type Options struct {
	List                     []string
	SecretFile, Name, Listen string
	TLS                      TLS
}

// TLS has the fields of the public backend.TLS.
type TLS struct {
	CA, Cert, Key string
	Insecure      bool
}

// Alone reports whether the server has no other members, and no peer port.
func (m Options) Alone() bool { return len(m.List) == 0 }

// Check returns the reason why m cannot start, as far as that can be told without writing anything and without a
// connection.
func (m Options) Check(log zerolog.Logger) error {
	own, err := m.Place()
	if err != nil {
		return err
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
func (m Options) Warn(own Place, log zerolog.Logger) {
	if err := m.checkCertificate(own, time.Now()); err != nil {
		log.Warn().Msg(err.Error())
	}
}
