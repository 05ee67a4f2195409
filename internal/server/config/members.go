package config

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/member/founding"
	"github.com/hquorum/hquorum/internal/member/roster"
)

// checkMembers validates --members and the options that go with it.
func (o *Options) checkMembers() error {
	m := o.Member
	switch {
	case len(m.List) == 0 && m.SecretFile != "":
		return errors.New("--secret-file needs --members, such as zk1,zk2,zk3; without it this server would run alone")
	case len(m.List) == 0:
		return nil
	case !o.Embedded():
		return errors.New("--members is for the embedded etcd: leave it out with --etcd-endpoints")
	case len(o.InitialCluster) > 0 || len(m.Discovery.Endpoints) > 0:
		return errors.New("--members replaces --initial-cluster and --discovery-…: remove them")
	case m.SecretFile == "" && (m.TLS.CA == "" || m.TLS.Cert == ""):
		return errors.New("--members needs --secret-file: make the file with `hquorum secret FILE`, and copy it to " +
			"all members (or use --peer-cacert, --peer-cert and --peer-key)")
	}
	if _, err := roster.Parse(m.List); err != nil {
		return fmt.Errorf("--members: %w", err)
	}
	return nil
}

// ownName returns this member's name. With --members and no --name, it looks for this machine in the list, and
// returns "" if that fails.
func (o *Options) ownName(m roster.Machine) string {
	name := o.Member.Name
	list, _ := roster.Parse(o.Member.List) // Check has validated it
	if len(list) == 0 || name != defaultName {
		return name
	}
	if slices.ContainsFunc(list, func(e roster.Entry) bool { return e.Name == name }) && o.flags.Changed("name") {
		return name
	}
	// Members on one machine differ in their client addresses.
	listen := []string{strings.TrimPrefix(strings.TrimPrefix(o.Member.Listen, "http://"), "https://")}
	for _, address := range slices.Concat(o.Listen, o.TLS.Listen) {
		host, _, _ := net.SplitHostPort(address)
		listen = append(listen, net.JoinHostPort(host, ""))
	}
	own, _ := list.Find(m, "", listen...) // the backend reports a failure
	return own.Name
}

// ReviewMembers looks for the usual mistakes in --members or --initial-cluster, as seen from m.
func (o *Options) ReviewMembers(m roster.Machine) []roster.Finding {
	seat := roster.Seat{Listen: founding.Address(o.Member.Listen), Ports: map[string]string{}}
	for option, addresses := range map[string][]string{
		"--listen": o.Listen, "--listen-tls": o.TLS.Listen, "--admin-listen": {o.AdminAddress()},
	} {
		for _, address := range addresses {
			if address != "" {
				seat.Ports[address] = option
			}
		}
	}
	option := "--initial-cluster"
	switch {
	case len(o.Member.List) > 0:
		option, seat.Listed = "--members", true
		seat.Members, _ = roster.Parse(o.Member.List)                 // Check has validated it
		seat.Own, _ = seat.Members.Find(m, o.ownName(m), seat.Listen) // the backend reports a failure
	case len(o.InitialCluster) == 0:
		option = "--listen-peer"
	}
	for _, member := range o.InitialCluster {
		name, url, _ := strings.Cut(member, "=")
		host, port, err := net.SplitHostPort(founding.Address(url))
		if err != nil {
			return nil // the backend reports it
		}
		e := roster.Entry{Name: name, Host: host, Port: port}
		if seat.Members = append(seat.Members, e); name == o.Member.Name && seat.Own.Name == "" {
			seat.Own = e
		}
	}
	findings := seat.Review(m)
	for i := range findings {
		findings[i].Message = option + ": " + findings[i].Message
	}
	return findings
}

// Peers returns the addresses of all members that the options name, including this one.
func (o *Options) Peers() (addresses []string) {
	list, _ := roster.Parse(o.Member.List) // Check has validated it
	for _, e := range list {
		addresses = append(addresses, e.Address())
	}
	for _, member := range o.InitialCluster {
		_, address, _ := strings.Cut(member, "://")
		addresses = append(addresses, address)
	}
	return addresses
}

// GivenName returns the value of --name, or "" if that is the default.
func (o *Options) GivenName() string {
	if o.Member.Name == defaultName {
		return ""
	}
	return o.Member.Name
}

// GivenMaxBuffer returns the value of --jute-maxbuffer, or 0 if no source sets it.
func (o *Options) GivenMaxBuffer() int {
	if o.flags != nil && !o.flags.Changed("jute-maxbuffer") {
		return 0
	}
	return o.MaxBuffer
}

// GivenDataDir reports whether a source sets --data-dir.
func (o *Options) GivenDataDir() bool { return o.flags.Changed("data-dir") }

// Shared returns the values of the options that must be equal on all servers of a quorum.
func (o *Options) Shared() map[string]string {
	values := map[string]string{}
	for _, name := range declared(sharedTrait, yes) {
		values[name] = text(o.flags.Lookup(name).Value)
	}
	return values
}
