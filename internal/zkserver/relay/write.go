package relay

import (
	"net"
	"time"
)

// maxFrameBytes limits a frame of writes. Real frames are shorter, but a request can be as large as the sending server
// accepts from its clients, and that limit may be higher than this server's.
const maxFrameBytes = 256 << 20

// writeFrame writes a frame. The receiver may be slow, because it is busy or the network is, as long as it reads some
// of the frame within every silenceTimeout.
func writeFrame(nc net.Conn, frame []byte) error {
	for len(frame) > 0 {
		if err := nc.SetWriteDeadline(time.Now().Add(silenceTimeout)); err != nil {
			return err
		}
		n, err := nc.Write(frame[:min(len(frame), fullFrameBytes)])
		if err != nil {
			return err
		}
		frame = frame[n:]
	}
	return nil
}
