// Package drill moves from three ZooKeeper servers to three members, back, and to the members again, under random
// faults.
//
// A simulated operator runs the commands that the manual and hquorum's output suggest. The drill fails if an
// acknowledged write is lost, if the output shows no way to continue, or if a second quorum is not reported as
// critical. A seed chooses the faults, but not their exact timing. The drill needs Linux and root.
package drill
