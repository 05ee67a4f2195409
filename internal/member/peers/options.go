package peers

import (
	"fmt"
	"net"
	"net/url"
	"slices"
	"time"

	"github.com/rs/zerolog"
	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// Options has the fields of the public backend.Member, which documents them.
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

// Check returns the reason why m cannot start, as far as that can be determined without writing anything or opening a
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

// Warn logs a warning if the other members would reject the certificate of a starting member.
func (m Options) Warn(own Place, log zerolog.Logger) {
	if err := m.checkCertificate(own, time.Now()); err != nil {
		log.Warn().Msg(err.Error())
	}
}

// Place holds a member's name and peer URLs, and those of all listed members. Cluster includes the member itself, so
// Cluster[Name] is Advertise.
type Place struct {
	Name      string
	Listen    url.URL
	Advertise types.URLs
	Cluster   types.URLsMap
}

// Place finds m in its list of members.
func (m Options) Place() (Place, error) {
	if m.SecretFile == "" && (m.TLS.CA == "" || m.TLS.Cert == "") {
		return Place{}, fmt.Errorf("%w: a list of members needs a secret, or certificates and their authority",
			fault.ErrCluster)
	}
	machine := ThisMachine()
	list, err := ParseList(m.List)
	var own Entry
	if err == nil {
		own, err = list.Find(machine, m.Name, bootstrap.Address(m.Listen))
	}
	if err != nil {
		return Place{}, fmt.Errorf("%w: the list of members: %w", fault.ErrCluster, err)
	}
	s := Place{Name: own.Name, Cluster: types.URLsMap{}}
	for _, e := range list {
		if e.Address() == own.Address() {
			e = own
		}
		s.Cluster[e.Name] = types.URLs{{Scheme: "https", Host: e.Address()}}
	}
	s.Advertise = s.Cluster[s.Name]
	s.Listen = s.Advertise[0]
	if m.Listen != "" {
		urls, err := types.NewURLs([]string{"https://" + bootstrap.Address(m.Listen)})
		if err != nil {
			return s, fmt.Errorf("%w: %q is not a peer URL such as https://10.0.0.1:2380: %w",
				fault.ErrCluster, m.Listen, err)
		}
		s.Listen = urls[0]
	}
	s.Listen.Host = s.bindAddress(machine)
	return s, nil
}

// bindAddress returns where to listen. A host name means all addresses: a pod's name may still have its previous
// address, and Debian gives a machine's own name the address 127.0.1.1, where no other machine could connect. The
// exception is a quorum whose members are all on loopback.
func (s Place) bindAddress(m Machine) string {
	host, port := s.Listen.Hostname(), s.Listen.Port()
	if net.ParseIP(host) != nil || host == "localhost" {
		return s.Listen.Host
	}
	if ips := m.Resolve(host); len(ips) > 0 && m.OnlyLoopback(host) && m.OnlyLoopback(HostsOf(s.Others())...) {
		return net.JoinHostPort(ips[0].String(), port)
	}
	return net.JoinHostPort("0.0.0.0", port)
}

// Others returns the sorted peer URLs of the other listed members.
func (s Place) Others() []string {
	var urls []string
	for name, own := range s.Cluster {
		if name != s.Name {
			urls = append(urls, own[0].String())
		}
	}
	slices.Sort(urls)
	return urls
}

// HostsOf returns the hosts of peer URLs.
func HostsOf(urls []string) (hosts []string) {
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil {
			hosts = append(hosts, u.Hostname())
		}
	}
	return hosts
}

// Addresses returns the sorted addresses of all listed members.
func (s Place) Addresses() []string {
	var all []string
	for _, urls := range s.Cluster {
		all = append(all, bootstrap.Address(urls[0].String()))
	}
	slices.Sort(all)
	return all
}
