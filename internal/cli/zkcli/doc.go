// Package zkcli is `hquorum zk`, the command line that a user of ZooKeeper has: the
// commands of zkCli by their names and options, one at a time, from a script or at a
// prompt, at any server of ZooKeeper's protocol.
//
// It promises that
//   - what people read by scripts is as zkCli 3.9.6 prints it: lists, numbers, the
//     lines of a Stat, ACLs, quotas, events. test/compat/zkcli compares the two;
//   - an error is an error: the text begins as zkCli's and says what to do, and
//     nothing after it is done unless Options.KeepGoing;
//   - data of HBase's znodes are shown decoded, and no bytes reach a terminal that
//     are not text, except by get --raw: in names, and in whatever else a server
//     says, they are shown as \uXXXX;
//   - deleteall takes neither the root nor, without --force, anything of an HBase
//     cluster that lives;
//   - credentials stay out of the history.
//
// It asks for nothing beside Options. Commands run one after the other; what Run
// starts has ended when it returns, but for a read of the terminal that nothing can
// end if the context ends at the prompt.
//
// The truth is ZooKeeper's CLI documentation and its classes ZooKeeperMain and those
// of org.apache.zookeeper.cli.
package zkcli
