// Package supervisor keeps a bug in code that only observes from stopping the process.
//
// Such code is divided into named parts. Part.Run runs a part's loop, and starts it again after a panic. Part.Try and
// Call run a part's code for a caller that must go on whatever happens. A part starts goroutines only with Go or a
// Group, and marks with Step the work that must end soon.
//
// Go cannot stop a goroutine. So a part that hangs is reported, and nobody waits for it, but it is not started a second
// time. A part must release its locks with defer, or a panic turns into a hang.
//
// In hquorum's own tests, every panic except ErrPlanted ends the process. Everything is safe for concurrent use.
package supervisor
