// Package auth says who a client is and what an ACL lets it do: the schemes
// world, auth, digest, ip, x509 and sasl, and the super user.
//
// It is pure and safe for concurrent use: an Identity never changes, adding
// credentials to one makes another.
//
// The truth is ZooKeeper 3.9: classes ZooKeeperServer (checkACL),
// PrepRequestProcessor (fixupACL), DigestAuthenticationProvider,
// IPAuthenticationProvider, X509AuthenticationProvider,
// SASLAuthenticationProvider and AuthUtil; for x509
// also Java's X500Principal, whose getName and constructor it uses.
package auth
