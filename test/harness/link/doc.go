// Package link is a network of one machine that can be broken: a Link passes TCP connections on to a target, and while
// a Rule is set it holds bytes back in one direction or both, delays them, lets them trickle, resets connections, or
// accepts them and says nothing.
//
// It promises: what is held back arrives, in order, when the rule ends, as it does on a network that heals before TCP
// gives up; nothing is invented or left out; Bites tells whether a rule has touched anything, so that a test knows
// that its fault was one; Close waits for everything.
//
// It asks: that the two ends tolerate a proxy between them.
//
// All methods are safe for concurrent use.
package link
