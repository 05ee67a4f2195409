// Package transport carries the traffic between the members of a quorum. Server serves a member's peer port, Client
// calls the peer ports of the others, and Port lets HTTP, TLS and forwarded writes share one TCP port. All three are
// safe for concurrent use.
package transport
