// Package judge says whether a contest for the office of the active master went
// as package election promises. It knows the store's revisions, as they were
// watched key by key, what each candidate believed and when, what was written
// under a fence, and what an observer was told; it shares no code with any of
// them.
//
//	E1  An office changes hands by the end of one znode and the birth of another.
//	    etcd has the key of the one that is there, and no other, at every revision.
//	E2  Epochs rise, no two terms share one, and each is the zxid of the transaction
//	    in which the holder's own session made the znode.
//	E3  A holder whose session ends without its doing knows that its term is lost
//	    before the znode is gone.
//	E4  A holder knows soon, whatever ends the znode.
//	E5  Who is told that its znode was deleted by another is told the truth.
//	E6  What is written under a fence lands in the term of that fence only, and is
//	    refused only outside of it.
//	E7  The observer is told of each epoch, once.
//	E8  Whoever wins of those who queue is the first of the queue; once in a thousand
//	    times its place has ended while its request was on its way.
//	E9  A term ends by its session's end, its holder's resignation, a third party,
//	    or a later process at the same address; once in a thousand times by a
//	    request to delete that was meant for the znode before it.
//	E10 When all is well there is a master, and soon.
//	E11 When all is well those who wait, and they alone, are backup masters.
//
// The truth is docs/design/storage.md for the keys, and the promises of package
// election.
package judge
