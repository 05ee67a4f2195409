// Package drill moves from three ZooKeepers to three members, back, and in again, while things go wrong at random.
//
// Its operator runs the commands that the manual and the screens print. The drill fails if an acknowledged write is
// lost, if the screens show no way out, or if a second quorum is not reported as critical. A seed chooses the
// troubles, but not their exact timing. The drill needs Linux and root.
package drill
