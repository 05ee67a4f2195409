package config

import (
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member/peers"
)

// checkPeerPort validates --listen-peer and the certificates of a member.
func (o *Options) checkPeerPort() error {
	m := o.Member
	switch {
	case !o.Embedded() && (m.Listen != "" || m.TLS.Cert != "" || m.TLS.CA != ""):
		return errors.New("--listen-peer and --peer-… are for the embedded etcd: remove them or --etcd-endpoints")
	case (m.TLS.Cert == "") != (m.TLS.Key == ""):
		return errors.New("--peer-cert and --peer-key go together: give both or neither")
	case m.Listen == "":
	case !strings.HasPrefix(m.Listen, "http://") && !strings.HasPrefix(m.Listen, "https://"):
		return fmt.Errorf("--listen-peer %q is not a URL such as https://10.0.0.1:2380", m.Listen)
	case len(m.List) == 0:
		return fmt.Errorf("--listen-peer needs a list of all members: add --members %s=%s,… and --secret-file FILE. "+
			"Make FILE with `hquorum secret FILE`, and copy it to all members", m.Name, bootstrap.Address(m.Listen))
	}
	return nil
}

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
	case m.SecretFile == "" && (m.TLS.CA == "" || m.TLS.Cert == ""):
		return errors.New("--members needs --secret-file: make the file with `hquorum secret FILE`, and copy it to " +
			"all members (or use --peer-cacert, --peer-cert and --peer-key)")
	}
	if _, err := peers.ParseList(m.List); err != nil {
		return fmt.Errorf("--members: %w", err)
	}
	return nil
}

// ownName returns this member's name. With --members and no --name, it looks for this machine in the list, and
// returns "" if that fails.
func (o *Options) ownName(m peers.Machine) string {
	name := o.Member.Name
	list, _ := peers.ParseList(o.Member.List) // Check has validated it
	if len(list) == 0 || name != defaultName {
		return name
	}
	if slices.ContainsFunc(list, func(e peers.Entry) bool { return e.Name == name }) && o.flags.Changed("name") {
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

// ReviewMembers looks for the usual mistakes in --members, as seen from m.
func (o *Options) ReviewMembers(m peers.Machine) []peers.Finding {
	if len(o.Member.List) == 0 {
		return nil
	}
	seat := peers.ReviewInput{Listen: bootstrap.Address(o.Member.Listen), Ports: map[string]string{}}
	for option, addresses := range map[string][]string{
		"--listen": o.Listen, "--listen-tls": o.TLS.Listen, "--admin-listen": {o.AdminAddress()},
	} {
		for _, address := range addresses {
			if address != "" {
				seat.Ports[address] = option
			}
		}
	}
	seat.Members, _ = peers.ParseList(o.Member.List)              // Check has validated it
	seat.Own, _ = seat.Members.Find(m, o.ownName(m), seat.Listen) // the backend reports a failure
	findings := seat.Review(m)
	for i := range findings {
		findings[i].Message = "--members: " + findings[i].Message
	}
	return findings
}

// Peers returns the addresses of all members that the options name, including this one.
func (o *Options) Peers() (addresses []string) {
	list, _ := peers.ParseList(o.Member.List) // Check has validated it
	for _, e := range list {
		addresses = append(addresses, e.Address())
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

// MayStartEmpty reports whether a source explicitly sets --require-data=false.
func (o *Options) MayStartEmpty() bool { return o.flags.Changed("require-data") && !o.RequireData }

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
