// Package webui reads pages from the web ports of HBase's servers, over HTTP or HTTPS, and with SPNEGO if they ask for
// it. It promises that
//   - it connects only to the address that it is given, through no proxy, and follows no redirect;
//   - a request is bounded in time and size, and leaves no connection or goroutine behind;
//   - it verifies certificates, and logs in only where a call to HBase with the same protection could;
//   - its errors contain neither credentials nor any part of a page.
//
// The caller chooses the address, by the rule of package reach. A WebClient is safe for concurrent use.
//
// The source of truth is HBase's InfoServer, Hadoop's KerberosAuthenticationHandler, and RFCs 4178 and 4559.
package hbaseclient
