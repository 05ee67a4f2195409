// Package gss makes and reads the tokens of GSSAPI's Kerberos mechanism that an
// initiator (a client) and an acceptor (a server) exchange: their frames, the keys
// they are made with, and wrap tokens with and without encryption.
//
// It promises that no bytes make it panic, and that of the encryption types of
// Kerberos only AES is taken. It has no state and may be used by several goroutines.
//
// The truth is RFC 2743 (3.1) and RFC 4121.
package krb5
