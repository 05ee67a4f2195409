package ensemble

import (
	"cmp"
	"fmt"
	"net"
	"slices"
	"strconv"
	"strings"
)

// Server is a voting server of an ensemble.
type Server struct {
	// ID is its myid.
	ID string `json:"id"`
	// Quorum and Election are the addresses (host:port) at which the other servers reach it. Only the leader
	// listens on Quorum.
	Quorum   string `json:"quorum"`
	Election string `json:"election"`
}

// Name returns the server's host, which is how operators refer to it.
func (s Server) Name() string {
	host, _, err := net.SplitHostPort(s.Election)
	if err != nil {
		host = s.Election
	}
	return host
}

// HasWildcard reports whether the server has a wildcard address such as 0.0.0.0, which others cannot use to reach
// it. A server's own line in its configuration may have one.
func (s Server) HasWildcard() bool {
	ip := net.ParseIP(s.Name())
	return ip != nil && ip.IsUnspecified()
}

// At returns a copy of s with the given host in both addresses.
func (s Server) At(host string) Server {
	_, quorum, _ := net.SplitHostPort(s.Quorum) // ParseVoters produces valid addresses
	_, election, _ := net.SplitHostPort(s.Election)
	s.Quorum, s.Election = net.JoinHostPort(host, quorum), net.JoinHostPort(host, election)
	return s
}

// Voters are the servers that elect a leader and acknowledge changes.
type Voters struct {
	Servers []Server
	// Observers lists the ensemble's other servers, which have no vote.
	Observers []Server
	// Groups describes a hierarchical quorum (group.N and weight.N), if there is one. Each group maps the IDs
	// of its servers to their weights.
	Groups []map[string]int
}

// Quorum reports whether the servers for which has returns true can elect a leader and acknowledge a change.
// That takes more than half of the servers or, with groups, more than half of the weight in more than half of
// the groups.
func (v Voters) Quorum(has func(Server) bool) bool {
	if len(v.Groups) == 0 {
		n := 0
		for _, s := range v.Servers {
			if has(s) {
				n++
			}
		}
		return n > len(v.Servers)/2
	}
	won, groups := 0, 0
	for _, weights := range v.Groups {
		all, some := 0, 0
		for id, weight := range weights {
			i := slices.IndexFunc(v.Servers, func(s Server) bool { return s.ID == id })
			if i < 0 {
				continue
			}
			if all += weight; has(v.Servers[i]) {
				some += weight
			}
		}
		if all > 0 {
			groups++
		}
		if some > all/2 {
			won++
		}
	}
	return won > groups/2
}

// ParseVoters returns the voting servers in the text of /zookeeper/config or of a zoo.cfg.
func ParseVoters(config string) Voters {
	var v Voters
	var groups []string
	weights := map[string]int{}
	for line := range strings.Lines(config) {
		key, value, _ := strings.Cut(line, "=")
		kind, id, _ := strings.Cut(strings.TrimSpace(key), ".")
		value = strings.TrimSpace(value)
		switch kind {
		case "server":
			v.add(id, value)
		case "group":
			groups = append(groups, value)
		case "weight":
			if weight, err := strconv.Atoi(value); err == nil {
				weights[id] = weight
			}
		}
	}
	for _, members := range groups {
		group := map[string]int{}
		for id := range strings.SplitSeq(members, ":") {
			weight, given := weights[id]
			if !given {
				weight = 1
			}
			group[id] = weight
		}
		v.Groups = append(v.Groups, group)
	}
	slices.SortFunc(v.Servers, func(a, b Server) int {
		return cmp.Or(cmp.Compare(len(a.ID), len(b.ID)), cmp.Compare(a.ID, b.ID))
	})
	return v
}

// add adds the server of one line, unless its value is malformed.
func (v *Voters) add(id, value string) {
	value, _, _ = strings.Cut(value, ";") // drop the address for clients
	s := Server{ID: id}
	valid := s.parse(value)
	switch {
	case !valid:
	case strings.HasSuffix(strings.ToLower(strings.TrimSpace(value)), observerSuffix):
		v.Observers = append(v.Observers, s)
	default:
		v.Servers = append(v.Servers, s)
	}
}

const observerSuffix = ":observer"

// parse parses host:quorum:election and any suffix. It returns false for a malformed value. An IPv6 address is in
// brackets.
func (s *Server) parse(value string) bool {
	first, _, _ := strings.Cut(value, "|") // a server may have several addresses
	end := strings.IndexByte(first, ']') + 1
	colon := strings.IndexByte(first[end:], ':')
	if colon < 0 {
		return false
	}
	host := strings.Trim(first[:end+colon], "[]")
	ports := strings.Split(strings.TrimSpace(first[end+colon+1:]), ":")
	if host == "" || len(ports) < 2 {
		return false
	}
	s.Quorum, s.Election = net.JoinHostPort(host, ports[0]), net.JoinHostPort(host, ports[1])
	return true
}

// String formats v so that ParseVoters can read it.
func (v Voters) String() string {
	var text strings.Builder
	write := func(servers []Server, suffix string) {
		for _, s := range servers {
			_, election, _ := net.SplitHostPort(s.Election) // both addresses have the same host
			fmt.Fprintf(&text, "server.%s=%s:%s%s\n", s.ID, s.Quorum, election, suffix)
		}
	}
	write(v.Servers, "")
	write(v.Observers, observerSuffix)
	for i, weights := range v.Groups {
		var members []string
		for _, s := range v.Servers {
			if weight, is := weights[s.ID]; is {
				members = append(members, s.ID)
				fmt.Fprintf(&text, "weight.%s=%d\n", s.ID, weight)
			}
		}
		fmt.Fprintf(&text, "group.%d=%s\n", i+1, strings.Join(members, ":"))
	}
	return text.String()
}
