//go:build linux

package availability

import "slices"

// victims selects the servers that a trouble hits. findLeader must have been called first.
type victims struct {
	name string
	of   func(*site) []*server
}

var (
	// These are members, ZooKeepers or external etcds.
	everyone     = victims{"all", func(q *site) []*server { return q.voters }}
	leader       = victims{"leader", func(q *site) []*server { return []*server{q.leader} }}
	follower     = victims{"follower", func(q *site) []*server { return q.followers()[:1] }}
	twoFollowers = victims{"followers", func(q *site) []*server { return q.followers()[:2] }}
	// These serve clients.
	writer     = victims{"writer", func(q *site) []*server { return []*server{q.writer()} }}
	forwarder  = victims{"server", func(q *site) []*server { return without(q.servers, q.writer())[:1] }}
	twoServers = victims{"servers", func(q *site) []*server { return q.servers[1:] }}
	newest     = victims{"last", func(q *site) []*server { return q.servers[len(q.servers)-1:] }}
	// host is a machine that runs both the leader of the external etcds and the writer.
	host = victims{"host", func(q *site) []*server { return []*server{q.leader, q.writer()} }}
)

func (q *site) followers() []*server { return without(q.voters, q.leader) }

// writer returns the server that commits the writes of all servers, or the first server if none reports that role.
func (q *site) writer() *server {
	for _, s := range q.servers {
		u, err := s.usage()
		if err == nil && u.writes {
			return s
		}
	}
	return q.servers[0]
}

func without(servers []*server, some ...*server) []*server {
	return slices.DeleteFunc(slices.Clone(servers), func(s *server) bool { return slices.Contains(some, s) })
}
