package config

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strconv"
	"strings"

	"github.com/magiconair/properties"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/member/peers"
)

// The settings in hbase-site.xml from which HBase configures the ZooKeeper that it runs (HQuorumPeer).
const (
	sitePrefix      = "hbase.zookeeper.property."
	siteQuorum      = "hbase.zookeeper.quorum"
	siteTimeout     = "zookeeper.session.timeout"
	siteDistributed = "hbase.cluster.distributed"
)

// fromHBaseSite returns the zoo.cfg that HBase would derive from an hbase-site.xml.
func (z *zooCfg) fromHBaseSite(text string) (*properties.Properties, error) {
	site, err := parseHadoopXML(z.path, text)
	if err != nil {
		return nil, err
	}
	cfg := map[string]string{}
	z.siteNames = map[string]string{serverLines: siteQuorum}
	for _, name := range slices.Sorted(maps.Keys(site.values)) { // siteTimeout sorts last, and so it wins
		key, ours := strings.CutPrefix(name, sitePrefix)
		if name == siteTimeout {
			key, ours = "maxSessionTimeout", true
		}
		if !ours && name != siteQuorum {
			continue
		}
		switch value := site.get(name); {
		case reference.MatchString(value):
			z.Warnings = append(z.Warnings, fmt.Sprintf("%s: %s is ignored, because the file does not define %s",
				z.path, name, reference.FindString(value)))
		case name == siteQuorum:
			if err := z.servers.takeQuorum(value); err != nil {
				return nil, fmt.Errorf("%s: %w", name, err)
			}
		case value != "":
			cfg[key], z.siteNames[key] = value, name
		}
	}
	if len(cfg)+len(z.servers)+len(z.Warnings) == 0 {
		return nil, errors.New("this XML file has no ZooKeeper settings (" + sitePrefix + "*); " +
			cmp.Or(strings.Join(site.unread, "; "), "give the ZooKeeper's own zoo.cfg, or leave out --zoo-cfg to use "+
				"the defaults"))
	}
	z.Warnings = append(z.Warnings, site.unread...)
	if strings.EqualFold(site.get(siteDistributed), "false") {
		z.Warnings = append(z.Warnings, fmt.Sprintf("%s: %s is false, so HBase's master starts a ZooKeeper of its "+
			"own: set it to true", z.path, siteDistributed))
	}
	if cfg["maxClientCnxns"] == "" {
		cfg["maxClientCnxns"], z.siteNames["maxClientCnxns"] = "300", "HBase's default"
	}
	return properties.LoadMap(cfg), nil
}

// takeQuorum records the servers of hbase.zookeeper.quorum, each of which is host or host:port.
func (z zooServers) takeQuorum(list string) error {
	list, _, _ = strings.Cut(list, "/") // a chroot path
	for i, entry := range strings.Split(list, ",") {
		if entry = strings.TrimSpace(entry); entry == "" {
			continue
		}
		server := zooServer{host: hostOf(entry)}
		if net.ParseIP(entry) != nil {
			server.host = entry
		} else if server.host != strings.Trim(entry, "[]") {
			_, server.called, _ = net.SplitHostPort(entry)
			if port, err := strconv.ParseUint(server.called, 10, 16); err != nil || port == 0 {
				return fmt.Errorf("%q is not a host or host:port; separate the servers with commas", entry)
			}
		}
		z[strconv.Itoa(i)] = server
	}
	return nil
}

// calledPorts returns the ports at which HBase may call this machine. It returns none unless hbase.zookeeper.quorum
// names a port.
func (z *zooCfg) calledPorts(m peers.Machine) []string {
	portsOf := func(servers []zooServer) (ports []string) {
		for _, s := range servers {
			ports = append(ports, cmp.Or(s.called, bare(z.said["clientPort"]), "2181"))
		}
		return slices.Compact(slices.Sorted(slices.Values(ports)))
	}
	servers := z.servers.voters()
	if !slices.ContainsFunc(servers, func(s zooServer) bool { return s.called != "" }) {
		return nil
	}
	all := portsOf(servers)
	if len(all) == 1 {
		return all
	}
	if own := slices.DeleteFunc(servers, func(s zooServer) bool { return !m.Has(s.host) }); len(own) > 0 {
		return portsOf(own)
	}
	return all
}

// followQuorumPort makes the server listen on the port that hbase.zookeeper.quorum names. If another setting has
// chosen a different port, that one stays, with a warning, because something may forward between the two.
func (z *zooCfg) followQuorumPort(set *pflag.FlagSet, origins map[string]string) error {
	called := z.calledPorts(peers.ThisMachine())
	isCalled := func(address string) bool {
		_, port, _ := net.SplitHostPort(address)
		return slices.Contains(called, port)
	}
	addresses := strings.Trim(text(set.Lookup("listen").Value)+","+text(set.Lookup("listen-tls").Value), ",")
	if len(called) == 0 || slices.ContainsFunc(strings.Split(addresses, ","), isCalled) {
		return nil
	}
	if origins["listen"] != "" || len(called) > 1 {
		z.Warnings = append(z.Warnings, fmt.Sprintf("%s: HBase calls port %s, but this server listens on %s: "+
			"correct the port there, or set --listen", z.origin(serverLines), strings.Join(called, " or "), addresses))
		return nil
	}
	origins["listen"] = z.origin(serverLines)
	return set.Set("listen", ":"+called[0])
}
