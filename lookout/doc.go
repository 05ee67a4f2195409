// Package lookout follows the HBase clusters of a quorum, keeps their typed views up to date, and runs the doctor on
// them. It works with hquorum and with ZooKeeper:
//
//	source, err := zksource.New(zksource.Options{Servers: []string{"zk1:2181"}})
//	l := lookout.New(lookout.Options{Quorum: source})
//	go l.Run(ctx)
//	for changes := l.Changes(); changes.Next(ctx) == nil; {
//		if found, err := l.Anomalies("/hbase"); err == nil {
//			fmt.Println(found.Verdict.State, found.Verdict.Headline)
//		}
//	}
//
// A Lookout answers from memory. While the quorum is away it shows what it saw last, and State says since when and
// why. The doctor examines each cluster once a second, and up to four times a second while it changes.
//
// A Lookout reads only the quorum, until you call Anomalies or give it to a handler of package dashboard or api. From
// then on it also checks HBase's servers, as hquorum dashboard does. Only those checks can make the verdict Healthy.
// They leave a server alone for its first 16 s.
//
// Packages dashboard and api serve a Lookout over HTTP. They hide what ACLs protect, unless they get its Unrestricted
// view. They never show the keys of tokens, the configuration of replication peers, or the hash of a password.
//
// A Lookout is safe for concurrent use.
package lookout
