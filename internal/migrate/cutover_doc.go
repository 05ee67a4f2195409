// Package move replaces a ZooKeeper ensemble with its copy while clients keep running.
//
// It promises that
//   - nothing changes until a majority of the ensemble's servers has certainly stopped, so that the ensemble
//     can accept no more writes. Until then the operator can cancel the move and start ZooKeeper again;
//   - the copy takes over only if it has every change that any majority can have acknowledged, as proved by the
//     leader's answers or by the logs of a majority. Otherwise the move fails with errUnproven;
//   - it watches the servers until the handover is final, and gives up if a majority of them starts again;
//   - it reports each step, and what to do if a step fails.
package migrate
