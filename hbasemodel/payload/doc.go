// Package payload reads and writes the data of HBase's main znodes, for HBase 1.x to 3.x:
//
//	data := payload.Encode("master:16000", payload.Master{Server: name})
//	master, ok := payload.Decode("master", data).Message.(payload.Master)
//
// It also defines ServerName and TableName, which the other packages use. To follow a running cluster, use package
// hbasemodel.
//
// HBase puts a frame around nearly every payload. Open removes it, and each DecodeX function takes the body inside.
// Encode always writes the frame, because gohbase and asynchbase need it.
//
// Bad input is an error that names the position, and never a panic. Unknown enum values and unknown fields are kept,
// and written again. Times are milliseconds since the Unix epoch. Messages share no memory with their input, but a
// Frame does. All functions are safe for concurrent use.
//
// The sources of truth are HBase's classes ZKMetadata and ProtobufUtil, and its files ZooKeeper.proto and HBase.proto.
// The znodes in testdata were written by HBase 1.7.2, 2.2.3, 2.4.18, 2.6.4 and 3.0.0-alpha-4.
package payload
