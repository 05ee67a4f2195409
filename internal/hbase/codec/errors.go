package codec

import (
	"errors"
	"fmt"
)

// WireError says where a protobuf broke. It matches ErrMalformed.
type WireError struct {
	// Message is the HBase message that was being read, such as "Master".
	Message string
	// Field is the number of the field, 0 where not even its tag was readable.
	Field int
	// Offset is the position of the field in the bytes of the message.
	Offset int
	// Err is the reason; a *WireError again where a message inside broke.
	Err error
}

func (e *WireError) Error() string {
	if e.Field == 0 {
		return fmt.Sprintf("%s at byte %d: %v", e.Message, e.Offset, e.Err)
	}
	return fmt.Sprintf("%s field %d at byte %d: %v", e.Message, e.Field, e.Offset, e.Err)
}

// Unwrap gives the reason and ErrMalformed.
func (e *WireError) Unwrap() []error { return []error{ErrMalformed, e.Err} }

// ErrMalformed matches the errors for bytes that are not the expected message.
var ErrMalformed = errors.New("payload: malformed")
