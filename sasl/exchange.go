package sasl

// Exchange is the server's side of one client's SASL login. Implement it to add a mechanism.
// Only one goroutine uses it.
type Exchange interface {
	// Step processes the client's next message and returns the answer. It must not retain token. An error
	// refuses the client. The error is logged, so it must explain the reason to an operator, and must not
	// contain secrets. If the client sends more after an error, Step must refuse that, too.
	Step(token []byte) (Progress, error)
}

// Progress is the result of one step of a login.
type Progress struct {
	// Answer is sent to the client. A nil Answer is sent as null.
	Answer []byte
	// Done says that the login is complete, and the client is authenticated as ID.
	Done bool
	// ID is the client's name in ACLs of the scheme sasl.
	ID string
}
