// Package setup turns a member's options into its place in the quorum and its TLS credentials. It opens no port, and
// calls no other member.
package peers
