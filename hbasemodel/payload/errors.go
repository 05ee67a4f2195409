package payload

import (
	"errors"

	"github.com/hquorum/hquorum/internal/hbase/codec"
)

// The errors of decoding, found by errors.Is.
var (
	// ErrFrame: the data begin like HBase's frame but do not hold one.
	ErrFrame = errors.New("payload: broken frame")
	// ErrNoMagic: HBase writes this payload behind "PBUF", and it is not there.
	ErrNoMagic = errors.New(`payload: "PBUF" is missing`)
	// ErrNoPayload: HBase always writes a payload here, and there is none.
	ErrNoPayload = errors.New("payload: nothing where HBase writes a payload")
	// ErrMalformed: the bytes are not the message that belongs here.
	ErrMalformed = codec.ErrMalformed
	// ErrServerName: the text is not host,port,startcode.
	ErrServerName = errors.New("payload: invalid server name")
)
