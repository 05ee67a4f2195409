package setup

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strings"

	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/etcd/fault"
	"github.com/hquorum/hquorum/internal/member/founding"
	"github.com/hquorum/hquorum/internal/member/roster"
)

// Place is where a member stands in its cluster.
type Place struct {
	Name      string
	Listen    url.URL
	Advertise types.URLs
	Cluster   types.URLsMap
	Listed    bool // by Member.List
}

// resolveList returns m with the Name and the Cluster that its List stands for.
func (m Member) resolveList() (Member, error) {
	if m.SecretFile == "" && m.TLS.CA == "" {
		return m, fmt.Errorf("%w: a list of members needs a secret, or certificates and their authority",
			fault.ErrCluster)
	}
	list, err := roster.Parse(m.List)
	var own roster.Entry
	if err == nil {
		own, err = list.Find(roster.ThisMachine(), m.Name, founding.Address(m.Listen))
	}
	if err != nil {
		return m, fmt.Errorf("%w: the list of members: %w", fault.ErrCluster, err)
	}
	cluster := make([]string, len(list))
	for i, e := range list {
		if e.Address() == own.Address() {
			e = own
		}
		cluster[i] = e.Name + "=https://" + e.Address()
	}
	m.Name, m.Cluster, m.Existing = own.Name, strings.Join(cluster, ","), false
	if m.Listen != "" {
		m.Listen = "https://" + founding.Address(m.Listen)
	}
	return m, nil
}

// Place finds out where m stands.
func (m Member) Place() (s Place, err error) {
	if m.Listed() {
		if m, err = m.resolveList(); err != nil {
			return s, err
		}
	}
	s = Place{Name: cmp.Or(m.Name, founding.DefaultName), Listed: m.Listed()}
	if m.Cluster != "" {
		if s.Cluster, err = types.NewURLsMap(m.Cluster); err != nil {
			return s, fmt.Errorf("%w: the initial cluster %q is not name=http://host:port,…: %w", fault.ErrCluster,
				m.Cluster, err)
		}
		if s.Advertise = s.Cluster[s.Name]; s.Advertise == nil {
			return s, fmt.Errorf("%w: the initial cluster %q does not name this member, %q", fault.ErrCluster,
				m.Cluster, s.Name)
		}
	}
	listen := m.Listen
	if listen == "" && s.Advertise != nil {
		listen = s.Advertise[0].String()
	}
	if listen == "" {
		return s, fmt.Errorf("%w: no address for the other members: give a peer URL such as http://10.0.0.1:2380",
			fault.ErrCluster)
	}
	urls, err := types.NewURLs([]string{listen})
	if err != nil {
		return s, fmt.Errorf("%w: %q is not a peer URL such as http://10.0.0.1:2380: %w", fault.ErrCluster, listen, err)
	}
	s.Listen = urls[0]
	if s.Advertise == nil {
		s.Advertise = urls
	}
	if s.Cluster == nil {
		s.Cluster = types.URLsMap{s.Name: s.Advertise}
	}
	if s.Listen.Host, err = s.bindAddress(roster.ThisMachine()); err != nil {
		return s, err
	}
	if s.Listen.Scheme == "https" && m.TLS.Cert == "" && m.SecretFile == "" {
		return s, fmt.Errorf("%w: %s needs a certificate and its key", fault.ErrCluster, s.Listen.String())
	}
	if host := s.Advertise[0].Hostname(); host == "0.0.0.0" || host == "::" {
		return s, fmt.Errorf("%w: the others cannot reach this member at %s: name its address in the initial cluster",
			fault.ErrCluster, s.Advertise[0].String())
	}
	return s, nil
}

// bindAddress returns where to listen for host:port. Debian gives a machine's own name the address 127.0.1.1, where
// no other machine could connect. A name on loopback therefore means all addresses, unless the others are there too.
func (s Place) bindAddress(m roster.Machine) (string, error) {
	host := s.Listen.Hostname()
	if net.ParseIP(host) != nil || host == "localhost" {
		return s.Listen.Host, nil
	}
	ips := m.Resolve(host)
	switch everywhere := net.JoinHostPort("0.0.0.0", s.Listen.Port()); {
	case len(ips) == 0 && !s.Listed:
		return "", fmt.Errorf("%w: the name %s does not resolve: correct it, or set --listen-peer",
			fault.ErrCluster, host)
	case m.OnlyLoopback(host):
		if !m.OnlyLoopback(s.otherHosts()...) {
			return everywhere, nil
		}
	case s.Listed: // a pod's name may still have its previous address
		return everywhere, nil
	}
	return net.JoinHostPort(ips[0].String(), s.Listen.Port()), nil
}

// Others are the peer URLs of the other members that were named.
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

func (s Place) otherHosts() []string { return HostsOf(s.Others()) }

// HostsOf returns the hosts of peer URLs.
func HostsOf(urls []string) (hosts []string) {
	for _, text := range urls {
		if u, err := url.Parse(text); err == nil {
			hosts = append(hosts, u.Hostname())
		}
	}
	return hosts
}

// Addresses returns the sorted addresses of all members that were named.
func (s Place) Addresses() []string {
	var all []string
	for _, urls := range s.Cluster {
		all = append(all, founding.Address(urls[0].String()))
	}
	slices.Sort(all)
	return all
}

// CheckNameIsUnique refuses one name for several servers. etcd would take them for one member with several
// addresses, and each would found a quorum of its own.
func (s Place) CheckNameIsUnique(m roster.Machine) error {
	ip := net.ParseIP(s.Listen.Hostname())
	elsewhere := func(u url.URL) bool {
		return !ip.IsUnspecified() || u.Port() != s.Listen.Port() || !m.Has(u.Hostname())
	}
	if len(s.Advertise) > 1 && slices.ContainsFunc(s.Advertise, elsewhere) {
		return fmt.Errorf("%w: --initial-cluster has the name %s more than once, for %s: give each member a name of "+
			"its own, there and in --name", fault.ErrCluster, s.Name, s.Advertise)
	}
	return nil
}

// ExposedWarning says what to do about a member that is Exposed.
const ExposedWarning = "anyone who can reach the peer port can join the cluster and read everything: " +
	"use --members with --secret-file, or put the port behind a firewall"

// Exposed: whoever reaches the peer port can act as a member.
func (m Member) Exposed(s Place) bool {
	ip := net.ParseIP(s.Listen.Hostname())
	loopback := strings.HasPrefix(s.Listen.Host, "localhost:") || ip != nil && ip.IsLoopback()
	return !loopback && (s.Listen.Scheme != "https" || m.TLS.CA == "" && m.SecretFile == "")
}
