// Package regions answers, for all clusters of a quorum, where rows are and what tables
// look like, to those who serve it to others: a Locator and a Catalog for each cluster,
// made when it is asked for the first time.
//
// It promises that
//   - what it costs is bounded: so many questions at a time, the next is refused at once
//     (ErrBusy), and each ends after Options.Timeout; so many clusters;
//   - where a region's server is gone, the answer says since when and why, as far as the
//     model knows;
//   - Explain says of every error what kind it is, what is unreachable, and what a person
//     should check;
//   - the view that For returns for a visitor tells nothing that took credentials to read.
//
// It asks of the caller a model that somebody keeps up to date. A Pool is safe for
// concurrent use; Close ends what is under way and waits for it.
package regions
