// Package sourceapi defines the optional interfaces of an hbasemodel.Quorum, which the monitor discovers by type
// assertion: the history of znodes, the authors of transactions, outages, past load, clients' failed attempts, and the
// list of watches. The packages replay, shimsource and zksource each implement some of them.
package sourceapi
