// Package zkcli compares `hquorum zk` with zkCli 3.9.6: the same commands, by both, at
// the same ZooKeeper 3.9.6, and `hquorum zk` at an hquorum beside.
//
// It promises equality, line by line, of what people read by scripts: the answers of
// commands that read (zxids and dates too), those of commands that write (but for zxids
// and dates), events, the exit code; and that an error begins as zkCli's. Not compared
// are usage texts, "Created …", which zkCli prints to stderr, and what hquorum zk adds.
//
// It asks what package peer asks. Tests run one after the
// other.
//
// Source of truth: org.apache.zookeeper.ZooKeeperMain of ZooKeeper 3.9.6.
package zkcli
