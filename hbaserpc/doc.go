// Package hbaserpc is a client and a server for the part of HBase's RPC that look-ups, schemas and small servers need.
// It works with HBase 1.x to 3.x:
//
//	client := hbaserpc.NewClient(hbaserpc.Options{})
//	defer client.Close()
//	var answer hbaserpc.IsMasterRunningResponse
//	_, err := client.Call(ctx, "m1:16000", hbaserpc.MasterService, "IsMasterRunning", &hbaserpc.Empty{}, nil, &answer)
//
// To put and get rows in an application, use gohbase instead.
//
// A Client keeps one connection for each server and service, and calls overlap on it. If a server cannot be reached,
// the error matches ErrUnreachable. If a call's outcome is unknown, it matches ErrLost, and the call is never repeated
// automatically. Retry repeats a call after passing errors, with HBase's pauses. A Client can log in with Kerberos,
// sign or encrypt its messages (hbase.rpc.protection), and use TLS.
//
// A Server answers the methods that you register with Handle. It supports only simple authentication, and refuses
// tokens, encryption and compression.
//
// Decoding never panics, and needs at most about a hundred times a frame's length in memory. Required fields must be
// present. Unknown fields are skipped, except in schemas and namespaces. Cells share the memory of their frame.
//
// Client and Server are safe for concurrent use, and Close waits for their goroutines.
//
// The sources of truth are HBase's .proto files of 2.2 to 2.6, and its classes NettyRpcConnection, ServerRpcConnection
// and KeyValueCodec. HBase 2.6.4 wrote the messages in testdata.
package hbaserpc
