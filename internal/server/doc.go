// Package server runs hquorum as a process: it opens the ports and the data, serves clients and the admin port, and
// drains its connections when it is asked to stop.
//
// Package zkserver serves the clients, and package backend stores the data. This package provides everything around
// them: the files that are read at the start and again when they change, metrics, traces, the audit log, and orders. An
// order is a request that a command on the same machine sends through a socket in the data directory (Leave, Stay,
// Snapshot). The package also handles signals, for the server and for the commands.
//
// Run opens the ports before it touches the data, so a busy port changes nothing. While the server starts, clients are
// disconnected so that they try another server, and the admin port reports what the server is waiting for. When Run
// returns, it has closed everything in reverse order. The caller must validate the options first
// (config.Options.Check).
//
// A process calls Run once. Any process may call Check or send orders at any time.
package server
