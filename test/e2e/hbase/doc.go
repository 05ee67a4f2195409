// Package hbase runs unmodified HBase clusters that have hquorum as their only quorum, through the life that an
// operator gives them: start, tables, splits, snapshots, replication peers, crashes of every kind of server and of the
// quorum itself under load, and an orderly shutdown.
// TestRestored moves the quorum, and loses it, by snapshots.
// TestUpgradeWithSecret upgrades the quorum under a running HBase, one server at a time, and goes back.
// TestCrashes kills each kind of server with HBase's own session timeout, and TestCrashesOfVersions does so to
// HBase 1.7 and 3.0.
// TestDoctorNamesMistakes starts HBase with the mistakes of a first day, and follows the doctor's advice.
// TestOverThree kills each process of a quorum of three.
//
// HQUORUM_TEST_QUORUM=zookeeper runs TestHBase on Apache ZooKeeper, which shows that the scenario itself is right.
// A cluster takes some minutes, so choose one: -run TestHBase/2.6.4-cluster.
//
// Source of truth: HBase's reference guide, and what the same steps do on Apache ZooKeeper.
package hbase
