// Package dashboard is the web page over what a lookout sees: pages that the
// server renders and then keeps up to date by server-sent events.
//
// It promises that
//   - it only reads: there is no request that changes anything;
//   - it asks no other origin for anything and needs no internet: its style and its
//     script are embedded, and the Content-Security-Policy allows nothing else;
//   - whatever znodes hold is shown as text. Secrets are not shown, nor is what ACLs protect;
//   - a page works without JavaScript. With it, only what changed is sent again, and
//     the reader keeps focus, place and what was opened;
//   - a page of a quorum that is away shows what was seen last, since when and why;
//   - an open page follows all changes, or says that it is out of date. HBase's own servers
//     and the history's files are read only when a page is fetched: see dependencies;
//   - what it costs is bounded: lists are cut to a few hundred rows on the server, a
//     card that is large is sent the less often, and there are at most 128 streams.
//
// A page is a list of cards. A card has an id, which is also its template's name,
// and a hash of its HTML; nothing in that HTML depends on the time of rendering, so
// that a card whose facts stay has the same hash in every process. Times tick in the
// browser. The stream's event ids are the hashes of all cards that the browser has,
// so a stream goes on where it broke off, at whatever server.
//
// All links are relative, so that it may be mounted below any prefix that ends with a
// slash (http.StripPrefix).
//
// Everything is safe for concurrent use. A stream is its request's goroutine; those that
// the page of a table starts end before the answer.
package dashboard
