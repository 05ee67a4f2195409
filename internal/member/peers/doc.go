// Package peers turns a member's options into its name, its peer addresses and its TLS credentials. It parses the
// member list, checks it for the usual mistakes, and reads the secret that the members share. It opens no port, and
// calls no other member.
package peers
