// Package model runs what hbasemodel looks at a quorum with against real ones.
//
// Package zksource follows Apache ZooKeeper and hquorum, and package shimsource hquorum in this process, while clients
// change znodes at random, connections are cut and servers are killed: at quiet points what was told must be what a
// fresh walk reads. The views of all three are compared, as JSON, on the znodes of five versions of HBase and on
// what goes wrong in clusters, and after the same random changes.
package model
