package proto

import (
	"encoding/hex"
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

// The passwords are those of java.util.Random in OpenJDK 17.
func TestPasswordMatchesJavaRandom(t *testing.T) {
	for id, want := range map[znode.SessionID]string{
		0x1000abcd1230000:   "bfe6dcade00a07a535ad458629a6c6fd",
		-0x7ffffffffffffff1: "c4968c4a77263663aa840b9450cbbd08",
		0x1:                 "054cc74a37327db215e702e20c73f005",
	} {
		if p := Password(id); hex.EncodeToString(p[:]) != want {
			t.Errorf("%x: %x, want %s", int64(id), p, want)
		}
	}
}
