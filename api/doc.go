// Package api serves what a lookout knows as JSON below /v1, and its events as server-sent events:
//
//	l := lookout.New(lookout.Options{Quorum: source})
//	go l.Run(ctx)
//	mux.Handle("/v1/", api.Handler(l, api.Options{Context: ctx}))
//
// A client can decode the answers into this package's types, such as Status for /v1/status. /v1/openapi.json describes
// every route and field, and docs/http.md has examples.
//
// The handler only reads, and refuses all methods but GET and HEAD. It answers views from memory, even while the quorum
// is away, and their field state says whether they are current. Other questions then get 503. Each error is a problem
// of RFC 9457.
//
// A stream resumes after Last-Event-ID. No event comes twice, and an event named missed reports any gap. A slow reader
// is disconnected.
//
// Set limits on your http.Server, and end Options.Context when it shuts down, so that the streams end. The handler is
// safe for concurrent use, and leaves no goroutine after a request.
package api
