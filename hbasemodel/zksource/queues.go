package zksource

// WithoutQueues returns a Source like s whose Follow leaves out the queues of replication, so that its cost does not
// grow with a backlog. It still reports the peers. The doctor cannot evaluate replication from it.
func (s *Source) WithoutQueues() *Source {
	return &Source{o: s.o, hosts: s.hosts, aclTracking: s.aclTracking, noQueues: true}
}

// isQueues reports whether a child of parent holds WALs, bulk-loaded files or positions that replication tracks.
func isQueues(parent *node, name string) bool {
	return parent.depth > 0 && parent.name() == "replication" &&
		(name == "rs" || name == "hfile-refs" || name == "regions")
}
