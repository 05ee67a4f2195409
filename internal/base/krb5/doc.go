// Package krb5 has the parts of Kerberos that hquorum's clients and servers share. It reads krb5.conf and keytabs, and
// limits the rate of failed logins. It also makes and reads the tokens of GSSAPI's Kerberos mechanism that an initiator
// (a client) and an acceptor (a server) exchange: their frames, the keys they are made with, and wrap tokens with and
// without encryption.
//
// No token makes it panic, and of Kerberos' encryption types it accepts only AES. The functions for tokens have no
// state, and are safe for concurrent use.
//
// The source of truth for tokens is RFC 2743 (3.1) and RFC 4121.
package krb5
