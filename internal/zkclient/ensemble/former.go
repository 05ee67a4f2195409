package ensemble

import (
	"context"
	"strings"
	"time"

	"github.com/hquorum/hquorum/access"
	"github.com/hquorum/hquorum/internal/zkclient"
)

// Sighting says which servers of a former ZooKeeper run.
type Sighting struct {
	// Running names the servers that run.
	Running []string
	// Majority means that they are enough to acknowledge writes.
	Majority bool
}

// formerTimeout is how long a former server may take to answer. Its name may have to be resolved first.
const formerTimeout = time.Second

// Former looks for the ZooKeeper that hquorum replaces. servers is a configuration for ParseVoters, or the address of a
// standalone server, which is asked with the TLS of via. A server that does not answer in time is not seen.
func Former(ctx context.Context, servers string, via access.Access) Sighting {
	ctx, cancel := context.WithTimeout(ctx, formerTimeout)
	defer cancel()
	voters := ParseVoters(servers)
	if len(voters.Servers) > 0 {
		return voters.Sighting(New(voters, nil).look(ctx))
	}
	if servers != "" && servesAt(ctx, servers, via) {
		return Sighting{[]string{servers}, true}
	}
	return Sighting{}
}

// Running returns the names of the servers that Former sees without TLS.
func Running(ctx context.Context, servers string) []string {
	return Former(ctx, servers, access.Access{}).Running
}

// Sighting summarizes the result of a Look.
func (v Voters) Sighting(all []Sight) (seen Sighting) {
	runs := map[Server]bool{}
	for _, s := range all {
		if s.State == Runs {
			runs[s.Server], seen.Running = true, append(seen.Running, s.Name())
		}
	}
	seen.Majority = v.Quorum(func(s Server) bool { return runs[s] })
	return seen
}

// servesAt reports whether a ZooKeeper, and not an hquorum, serves clients at an address.
func servesAt(ctx context.Context, address string, via access.Access) bool {
	socket, err := access.Access{TLS: via.TLS}.Dial(ctx, "tcp", address)
	if err != nil {
		return false
	}
	said, _ := zkclient.Ask(ctx, socket, "srvr") // every ZooKeeper allows this word
	return strings.HasPrefix(said, "Zookeeper version:") && !strings.Contains(said, "hquorum")
}
