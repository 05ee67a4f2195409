// Package kerberos is the client's side of GSSAPI with Kerberos 5, as SASL carries it:
// a Client has the credentials of one principal, from a keytab or from the credentials
// cache that kinit fills, and gets tickets for services from the KDC; an Exchange
// proves to one server who the client is, and has the server prove itself (mutual
// authentication). With AllowLayers it also agrees to integrity or privacy of the messages that
// follow (RFC 4752).
//
//	client, err := kerberos.Open(kerberos.Options{Keytab: "/etc/hquorum.keytab", Principal: "ops@EXAMPLE.ORG"})
//	exchange, err := client.Begin(ctx, "hbase", "rs1.example.org")
//	token, done, err := exchange.Step(nil) // then with each token of the server's
//
// It promises that errors say what to check (no KDC, clocks apart, unknown principal or
// service, expired ticket), and hold no keys; that nothing waits longer than its
// context, but for the look-up of dns_lookup_kdc; that there are no goroutines of its own; that no bytes make it panic; that a
// cache or keytab that changes counts from the next ticket on. Tickets are kept until a
// minute before they end, or until a server does not accept them. If the KDC refuses a keytab's key, no Client of the
// process tries that key again for a minute, then for 15, and then for an hour at a time.
//
// It asks for a krb5.conf with default_realm, and for the realms' KDCs there or in the DNS.
// It follows include and includedir. KDCs are asked over TCP. Credentials caches
// are files (FILE: or DIR:), not those of keyrings or daemons. Of the encryption
// types there is AES alone. A service of another realm is reached where the two realms
// trust each other directly.
//
// A Client may be used by several goroutines, an Exchange not.
//
// The truth is RFC 4120, 4121 and 4752, and MIT Kerberos' description of its files.
package kerberos
