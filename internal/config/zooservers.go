package config

import (
	"cmp"
	"fmt"
	"maps"
	"net"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/member/peers"
)

// zooServers holds the server.N=host:port:port;port lines of a zoo.cfg, or of its dynamicConfigFile. Since ZooKeeper
// 3.5, the client address follows the semicolon.
type zooServers map[string]zooServer // by N

type zooServer struct {
	host          string
	clientAddress string // the client address, after the semicolon
	quorumPort    string // the port in hbase.zookeeper.quorum, if it names one
	observer      bool
}

// addLine records a server.N line, and ignores other keys. It reports whether the line names a client address.
func (z zooServers) addLine(name, value string) bool {
	id, ok := strings.CutPrefix(name, "server.")
	if !ok {
		return false
	}
	own, clients, _ := strings.Cut(value, ";")
	own, _, _ = strings.Cut(own, "|")         // the first of several addresses
	clients, _, _ = strings.Cut(clients, ";") // what follows is for TLS, from ZooKeeper 3.10 on
	observer := strings.HasSuffix(strings.TrimSpace(own), ":observer")
	z[id] = zooServer{host: hostOf(own), clientAddress: strings.TrimSpace(clients), observer: observer}
	return clients != ""
}

// hostOf returns the host of host:port:port, where an IPv6 address is in brackets.
func hostOf(server string) string {
	server = strings.TrimSpace(server)
	if rest, bracketed := strings.CutPrefix(server, "["); bracketed {
		host, _, _ := strings.Cut(rest, "]")
		return host
	}
	host, _, _ := strings.Cut(server, ":")
	return host
}

// voters returns the voting servers, sorted by number.
func (z zooServers) voters() (all []zooServer) {
	byNumber := func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }
	for _, id := range slices.SortedFunc(maps.Keys(z), byNumber) {
		if !z[id].observer {
			all = append(all, z[id])
		}
	}
	return all
}

// members returns a list for --members, with an hquorum on each voter's machine. Members on the same machine get
// consecutive ports.
func (z zooServers) members() (list []string) {
	before := map[string]int{}
	for _, s := range z.voters() {
		port := strconv.Itoa(peers.DefaultPort + before[s.host])
		list = append(list, strings.TrimSuffix(net.JoinHostPort(s.host, port), ":"+strconv.Itoa(peers.DefaultPort)))
		before[s.host]++
	}
	return list
}

// clientAddresses returns the voters' client addresses. clientPort applies to lines that name no port.
func (z zooServers) clientAddresses(clientPort string) (list []string) {
	for _, s := range z.voters() {
		host, port, err := net.SplitHostPort(s.clientAddress)
		if err != nil {
			port = cmp.Or(s.clientAddress, s.quorumPort, clientPort)
		}
		if ip := net.ParseIP(host); host == "" || ip.IsUnspecified() {
			host = s.host
		}
		list = append(list, net.JoinHostPort(host, port))
	}
	return list
}

// read records the lines of a dynamicConfigFile.
func (z zooServers) read(path string) error {
	props, err := readProperties("dynamicConfigFile", path)
	if err != nil {
		return err
	}
	for _, key := range props.Keys() {
		value, _ := props.Get(key)
		z.addLine(key, value)
	}
	return nil
}

// address returns the client address of the server with this dataDir, or "" if its line names none. dataDir/myid
// identifies the line. That file is read only if the lines differ.
func (z zooServers) address(dataDir string) (string, error) {
	var all []string
	for _, s := range z {
		all = append(all, s.clientAddress)
	}
	slices.Sort(all)
	all = slices.Compact(all)
	if len(all) == 0 {
		return "", nil
	}
	clients := all[0]
	if len(all) > 1 {
		id, err := input.ReadFile(filepath.Join(dataDir, "myid"))
		if err != nil {
			return "", fmt.Errorf("the server.N lines have several client addresses, and %s has no myid to identify "+
				"this server's: set clientPort", dataDir)
		}
		own := strings.TrimSpace(string(id))
		s, known := z[own]
		if clients = s.clientAddress; !known {
			return "", fmt.Errorf("%s/myid is %q, and there is no line server.%s", dataDir, own, own)
		}
	}
	if clients != "" && !strings.Contains(clients, ":") {
		clients = net.JoinHostPort("", clients)
	}
	return clients, nil
}
