// Package timed is a store.Store that measures another one: how long its calls take
// and how they fail.
//
// It promises to change nothing of what the calls do, and costs two looks at the clock a call.
// It asks for a store that is not nil. It is as safe for concurrent use as what it measures;
// the function that NewTimedStore is given is called by whoever called the store.
//
// The truth about what the calls mean is package store.
package metrics
