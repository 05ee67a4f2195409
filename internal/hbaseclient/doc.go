// Package hbaseclient holds what hquorum's clients of HBase share, such as the packages locate, catalog and probe:
//   - Quorum, a model of the quorum together with the state of the connection to it;
//   - helpers for scans, and for calls to servers that may not respond;
//   - Trust, which decides which clusters get a Kerberos login;
//   - WebClient, which reads pages from the web UIs of HBase's servers.
package hbaseclient
