package backend

import (
	"github.com/hquorum/hquorum/internal/member/setup"
)

// Member makes an embedded etcd a member of a quorum. The zero value leaves it alone, without a port.
type Member struct {
	// List names all members as host, host:port or name=host:port, and is the same on each. The port is 2380 by
	// default. Empty servers found a quorum when all of them have met, join one that exists, and replace a former
	// member at their address. List needs SecretFile or TLS.
	List []string
	// SecretFile has the secret from which the members derive their certificates.
	SecretFile string
	// Name is this member's name in List. Default: that of the entry that names this machine.
	Name string
	// Listen is the URL of the peer port, such as https://10.0.0.1:2380. Default: this member's address in List.
	Listen string
	// TLS has your own certificates for the peer port. A caller must present one that CA has signed.
	TLS TLS
}

// TLS names PEM files. The zero value is TLS for https endpoints with the
// system's CAs, and none for others.
type TLS struct {
	CA        string // whom to trust instead of the system's CAs
	Cert, Key string // who we are; both or neither
	Insecure  bool   // trust anybody
}

// setup converts m.
func (m Member) setup() setup.Member {
	return setup.Member{List: m.List, SecretFile: m.SecretFile, Name: m.Name, Listen: m.Listen, TLS: setup.TLS(m.TLS)}
}
