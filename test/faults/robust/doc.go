// Package robust runs three etcd processes and three hquorum processes with recorded clients, breaks them, and judges
// what the clients were told.
//
// A round is: start, a calm, one to three faults, the end of all faults, a farewell in which every client looks at
// everything once more and half of them leave their sessions to expire, and the verdict. Every connection between a client
// and hquorum, hquorum and etcd, and two etcds goes through a link (package link). The seed of a round decides who asks
// what and which faults come when; it does not decide how the processes are scheduled, so it repeats a schedule, not a
// history.
//
// The truth is the etcd's own: all changes from the first revision on, watched on every member directly (truth.go). What
// a client is told counts as told only when the truth is known to hold all that was committed until then, so that the
// numbers of the history rise in the order in which things happened. The verdict is that of package judge (which the
// simulation has too), a second opinion by porcupine on some registers (second.go), and what only a real cluster can
// show: age of what is read, liveness after the last fault, what is left behind (checks.go).
//
// A round with too little traffic, or with a fault that touched nothing, is invalid: it has shown nothing, and says so.
//
//	go -C test test ./faults/robust -v -timeout 0 -for 10m # for ten minutes
//	go -C test test ./faults/robust -v -rounds 3 -seed 7   # seeds 7, 8 and 9
//	make test-all SUITE=planted                            # planted bugs, each of which has to be found
package robust
