package backend

import (
	"github.com/hquorum/hquorum/internal/member/setup"
)

// Member makes an embedded etcd one of a cluster. The zero value leaves it alone,
// without a port. Members need nothing of each other but their peer ports.
//
// What a data directory already knows of its cluster stands: Cluster, Existing,
// Token and Discovery are only looked at when the directory is new.
type Member struct {
	// List names all members as host, host:port or name=host:port, and is the same on each. The port is 2380 by
	// default. Empty servers found a quorum when all of them have met, join one that exists, and replace a former
	// member at their address. List needs SecretFile or TLS, and replaces Cluster, Existing, Token and Discovery.
	List []string
	// SecretFile has the secret from which the members of List derive their TLS.
	SecretFile string
	// Name is this member's in Cluster. Default: hquorum, or the entry of List that names this machine.
	Name string
	// Listen is the URL of the peer port, such as http://10.0.0.1:2380. Default:
	// this member's own in Cluster.
	Listen string
	// Cluster names the members that form the cluster and their peer URLs:
	// n1=http://10.0.0.1:2380,n2=… For a member that joins, its own and that of
	// at least one that lives. Default: this one alone, to be joined by others.
	Cluster string
	// Existing says that the cluster exists and that this member was added to it,
	// see Manager.Add.
	Existing bool
	// Token must be the same for all members that form a cluster. Default: hquorum.
	Token string
	// Discovery replaces Cluster: the members find each other in another etcd.
	Discovery Discovery
	// TLS of the peer port, for https URLs: Cert and Key are shown to others, and
	// with CA only those that show one of its certificates are heard.
	TLS TLS
}

// Discovery is etcd's v3 discovery protocol. Whoever runs it has put the number of
// members into /_etcd/registry/<Token>/_config/size.
type Discovery struct {
	Token     string
	Endpoints []string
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
	return setup.Member{
		List: m.List, SecretFile: m.SecretFile, Name: m.Name, Listen: m.Listen, Cluster: m.Cluster,
		Existing: m.Existing, Token: m.Token, Discovery: setup.Discovery(m.Discovery), TLS: setup.TLS(m.TLS),
	}
}
