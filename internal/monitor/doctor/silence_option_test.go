package doctor

import (
	"strings"
	"testing"
)

func TestFormsOfAName(t *testing.T) {
	const server = "rs7.example.org,16020,1772359200000"
	for list, want := range map[string]bool{
		"R13": true, "R13=rs7": true, "L3, r13 = RS7:16020": true, "R13=rs7.example.org": true,
		"R13=" + server + ",P6": true, "server-down=rs7.example.org:16020": true,
		"R13=rs": false, "R13=rs7:1": false, "R13=rs7.example": false, "R1=rs7": false, "R13=" + server + "1": false,
	} {
		if got := SilencedBy(strings.Split(list, ","), "R13", "server-down").Has(server); got != want {
			t.Errorf("%q silences %s: %t; want %t", list, server, got, want)
		}
	}
	if SilenceMatches("10", "10.0.0.7,16020,1") {
		t.Error("got a match for the first number of an IP address; want none")
	}
}

func TestWarnings(t *testing.T) {
	for entry, want := range map[string]int{"A5=tmp_*": 1, "R13=rs7 P6": 1, "P3=peer 1": 0, "R13= rs7": 0} {
		if got := SilenceWarnings([]string{entry}); len(got) != want {
			t.Errorf("Warnings(%q) = %q; want %d", entry, got, want)
		}
	}
}
