package files

import "testing"

func TestLaterFieldsAreSkipped(t *testing.T) {
	for message, want := range map[string]bool{
		"\x08\x07\x48\x01\x52\x01a\x52\x01b": true,  // field 9, and field 10 twice
		"\x08\x07\x52\x05a":                  false, // cut short
		"\x08\x07\x08\x07":                   false, // a known field twice
	} {
		if f, ok := decodeFields([]byte(message), "n"); ok != want || f.number[1] != 7 {
			t.Errorf("decodeFields(%q) = %d, %t; want 7, %t", message, f.number[1], ok, want)
		}
	}
}
