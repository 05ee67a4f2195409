// Package sasl implements the logins of ZooKeeper's clients: DIGEST-MD5 with passwords, and GSSAPI with a Kerberos
// keytab.
//
//	users, err := sasl.Open(sasl.Options{Users: map[string]string{"ann": "secret"}})
//	server, err := shim.New(ctx, shim.Config{SASL: users.Begin}, store)
//
//	me := access.Access{SASL: sasl.Password{User: "ann", Password: "secret"}.Begin} // the client
//
// Package kerberos has the client's side of GSSAPI.
//
// As in ZooKeeper, a Server has one mechanism: GSSAPI if it has a keytab, and otherwise DIGEST-MD5. It reads the keytab
// again when that changes, and never uses the network. It accepts only AES, and clocks must agree within five minutes.
// Unlike ZooKeeper, it refuses a principal for which the rules give no name.
//
// Nothing that a client sends causes a panic. Passwords and keys never appear in errors or logs. A nonce or an
// authenticator is accepted only once. A Server is safe for concurrent use, but an Exchange is not.
//
// The sources of truth are ZooKeeper 3.9's ZooKeeperSaslServer and KerberosName, and RFC 2831, 4752, 4120 and 4121.
package sasl
