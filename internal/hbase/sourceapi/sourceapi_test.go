package sourceapi

import (
	"encoding/json"
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
)

func TestJSONRoundTrip(t *testing.T) {
	want := hbasemodel.Traffic{
		Misses:   []hbasemodel.Miss{{Path: "/x"}},
		Refused:  []hbasemodel.Refusal{{Session: 3}},
		Openings: []hbasemodel.AddressCount{{Address: "a", Count: 1}},
	}
	text, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	var got hbasemodel.Traffic
	if err := json.Unmarshal(text, &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s came back as %+v, %v; want %+v", text, got, err, want)
	}
}
