// Package abort finds out whether a region server that exited was stopped or has aborted, and why.
//
// Both look the same to the quorum: the server deletes its znode. But a server that aborts first reports its reason to
// the active master, whose web UI lists these reports at /dump. Watch reads that page. It promises that
//   - it asks only after a region server has exited, at a bounded rate;
//   - it connects only where package reach allows it, and with the precautions of package webui;
//   - it keeps one printable line for each abort, and nothing else of the page, which has the master's configuration.
//
// The source of truth is HBase: HRegionServer.abort, MasterRpcServices.reportRSFatalError and MasterDumpServlet.
package probe
