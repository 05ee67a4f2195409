package znodes

import (
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// payload.Decode agrees with Decode on the kinds that it knows, and returns no message for the others.
func TestPublicDecode(t *testing.T) {
	known := map[Kind]bool{
		KindMaster: true, KindBackupMaster: true, KindRegionServer: true, KindMeta: true, KindTable: true,
		KindNamespace: true, KindClusterID: true, KindRunning: true,
	}
	for _, version := range recordedVersions {
		for _, n := range recorded(t, version) {
			rel, _ := n.rel()
			var want payload.Message
			if v := Decode(rel, n.data); known[v.Kind] {
				want = v.Message
			}
			if got := payload.Decode(rel, n.data); got.Err != nil || !reflect.DeepEqual(got.Message, want) {
				t.Errorf("%s: Decode(%q) = %+v, %v; want %+v", version, rel, got.Message, got.Err, want)
			}
		}
	}
	if got := payload.Decode("master", nil); got.Message != nil || got.Err == nil {
		t.Errorf("Decode of an empty master = %+v; want only an error", got)
	}
}
