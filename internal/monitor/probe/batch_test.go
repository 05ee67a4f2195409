package probe

import (
	"bytes"
	"testing"

	"github.com/hquorum/hquorum/hbaserpc"
)

func TestEmptyBatchIsAMultiRequest(t *testing.T) {
	for length := 1; length < 300; length++ {
		name := bytes.Repeat([]byte("n"), length)
		action := hbaserpc.RegionAction{Region: hbaserpc.RegionSpecifier{Name: name}}
		want := (&hbaserpc.MultiRequest{Regions: []hbaserpc.RegionAction{action, action}}).Append(nil)
		if got := (emptyBatch{{full: name}, {full: name}}).Append(nil); !bytes.Equal(got, want) {
			t.Fatalf("got %q, want %q", got, want)
		}
	}
}
