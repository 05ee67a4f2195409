// Package hbase runs unmodified HBase clusters that have hquorum as their only quorum. It takes them through their
// whole lifecycle: start, tables, splits, snapshots, replication peers, crashes of every kind of server and of the
// quorum itself under load, and an orderly shutdown. Other tests cause outages and configuration mistakes, and check
// the doctor's findings and advice.
//
// The fixtures build on each other. A scenario is an HBase on a quorum, a watchedCluster adds three hquorum servers
// that monitor it, and a stagedCluster has its regions placed for an outage.
//
// TestRestored moves the quorum, and recovers it after a loss, with snapshots. TestUpgradeWithSecret upgrades the
// quorum under a running HBase, one server at a time, and goes back. TestCrashesAreDetectedAtOnce kills each kind of
// server with HBase's default session timeout, and TestCrashesOfOtherVersionsAreDetected does so on HBase 1.7 and 3.0.
// TestDoctorNamesMistakes starts HBase with a beginner's mistakes, and follows the doctor's advice.
// TestHBaseSurvivesEachKillInAQuorumOfThree kills each process of a quorum of three.
//
// HQUORUM_TEST_QUORUM=zookeeper runs TestHBaseRunsUnmodified on Apache ZooKeeper, which validates the scenario itself.
// A cluster takes some minutes, so choose one: -run TestHBaseRunsUnmodified/2.6.4-cluster.
//
// Source of truth: HBase's reference guide, and what the same steps do on Apache ZooKeeper.
package hbase
