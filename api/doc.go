// Package api serves what a Lookout knows over HTTP, below /v1: views of HBase's
// clusters, anomalies, the quorum's sessions and znodes as JSON, and events as a
// stream of server-sent events. /v1/openapi.json describes all of it (OpenAPI
// 3.1); docs/http.md shows it at work.
//
// Handler promises that
//   - nothing is ever changed: every method but GET and HEAD is refused (405);
//   - a visitor sees nothing that ACLs protect: see lookout.Lookout.Public;
//   - views are answered from memory, also while the quorum is away. Each says in
//     state how the Lookout stands with it;
//   - where rows are and what tables look like is asked of HBase's own servers, within
//     Options.Atlas' bounds; a problem names what is unreachable and what to check;
//   - what has to be asked of the quorum is answered 503 while it is away. That and
//     every other error is a problem of RFC 9457 that says why;
//   - a stream resumes behind Last-Event-ID: no event comes twice, and none is
//     skipped unless an event named missed says so. Each member has its own ids:
//     docs/http.md says what happens when a client changes members;
//   - who reads slowly is cut, never waited for.
//
// It asks of the caller an http.Server with limits of its own on headers, and to
// end Options.Context when that server shuts down: streams end with it.
//
// The handler is safe for concurrent use. It starts no goroutines: a stream lives on
// its request's, and those that ask servers for their statistics end before the
// answer.
//
// The truth is package hbasemodel's for what the views mean, the HTML standard's for
// server-sent events, and ZKDump's (HBase) for zkdump.
package api
