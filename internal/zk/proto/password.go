package proto

import "github.com/hquorum/hquorum/shim/znode"

// Password returns the password that ZooKeeper expects from a client that resumes a session: 16 bytes from
// java.util.Random, seeded with the session id XOR a constant. Every server can compute it, and so can anyone
// who knows the id.
func Password(id znode.SessionID) (p [16]byte) {
	const (
		superSecret = 0xB3415C00
		multiplier  = 0x5DEECE66D
		increment   = 0xB
		mask        = 1<<48 - 1
	)
	state := (uint64(id) ^ superSecret ^ multiplier) & mask
	for i := 0; i < len(p); i += 4 {
		state = (state*multiplier + increment) & mask
		for j, word := 0, uint32(state>>16); j < 4; j, word = j+1, word>>8 {
			p[i+j] = byte(word)
		}
	}
	return p
}
