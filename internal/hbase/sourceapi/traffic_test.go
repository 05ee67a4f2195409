package sourceapi

import (
	"encoding/json"
	"reflect"
	"testing"
)

func TestJSONRoundTrip(t *testing.T) {
	want := Traffic{Misses: []Miss{{Path: "/x"}}, Refused: []Refusal{{Session: 3}}, Openings: []AddressCount{{"a", 1}}}
	text, err := json.Marshal(want)
	if err != nil {
		t.Fatal(err)
	}
	var got Traffic
	if err := json.Unmarshal(text, &got); err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("%s came back as %+v, %v; want %+v", text, got, err, want)
	}
}
