package suite

// Name is the name of a suite. test/tools/suites reads the constants of this file, with their comments.
type Name string

// Quick is the first tier, make test.
const (
	Quick Name = "quick" // make test: unit tests, the commands, the comparison's stories, one HBase
)

// The second tier, which CI runs after make test.
const (
	Sample Name = "sample" // CI: released data, the other setups, and a sample of the suites below
	Alone  Name = "alone"  // CI: tests that need the CPU to themselves
	Race   Name = "race"   // CI: the libraries and three members under the race detector
)

// The third tier, in the order of a run. Each suite has to finish within an hour on two cores, except Soak, which runs
// beside those after it.
const (
	Compare        Name = "compare"         // long comparisons with ZooKeeper, on each setup
	Soak           Name = "soak"            // an hour of routine work, in which the doctor stays quiet
	Compat         Name = "compat"          // clients, logins, TLS, monitoring, etcd and PD
	Stack          Name = "stack"           // Kafka, Solr, HDFS, YARN, BookKeeper, Flink, Patroni, C
	HBase          Name = "hbase"           // the life and the crashes of each version of HBase
	Views          Name = "views"           // the model, look-ups, the past and the dashboard
	Demo           Name = "demo"            // make demo, its tour and the examples, on the usual ports
	Lookups        Name = "lookups"         // look-ups against Java's, while tables change at random
	Doctor         Name = "doctor"          // the doctor's calls to HBase, and its logins
	Routine        Name = "routine"         // what the checks do to a healthy HBase, and say about it
	StorageOutages Name = "storage-outages" // the verdict when HDFS or its files fail
	RegionOutages  Name = "region-outages"  // the verdict when regions or hbase:meta are broken
	ServerOutages  Name = "server-outages"  // the verdict when servers hang or die
	RepairOutages  Name = "repair-outages"  // the rows after the advice for lost recoveries and znodes
	StartOutages   Name = "start-outages"   // the advice when HBase does not come up
	OldOutages     Name = "old-outages"     // the main outages on HBase 2.2
	Move           Name = "move"            // the move from ZooKeeper, and the way back
	MoveDrill      Name = "move-drill"      // the move and the way back by the screens, with random faults
	Upgrade        Name = "upgrade"         // from each release and back, and the last one's manual
	Faults         Name = "faults"          // crashes, cut links and lost stores
	Availability   Name = "availability"    // passing troubles: disks, pauses, outages, failing DNS
	BadMember      Name = "bad-member"      // lasting troubles of one member of three
	BadEtcd        Name = "bad-etcd"        // the same for servers on external etcds
	Disks          Name = "disks"           // power cuts, and damage while servers run
	Flips          Name = "flips"           // flipped bits and truncated files
	Copies         Name = "copies"          // copied, restored and wiped disks
	RareCommits    Name = "rare-commits"    // copies and power cuts, with databases as old as on slow disks
	Recovery       Name = "recovery"        // the manual's backups and recoveries, as its pages print them
	Robust         Name = "robust"          // random faults under load, with a judge
	Seeds          Name = "seeds"           // many seeds of the simulation and the elections
	LongRace       Name = "long-race"       // the race detector, also on the tests that it slows down most
	Planted        Name = "planted"         // planted bugs, which the judges have to find
	Packages       Name = "packages"        // go install, the image, the .deb, the .rpm and the archive
	Kubernetes     Name = "kubernetes"      // deploy/kubernetes on four nodes
)
