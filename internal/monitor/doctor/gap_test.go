package doctor

import "testing"

func TestGaps(t *testing.T) {
	all := []NotExamined{
		{Rule: "M1", Reason: "a"}, {Rule: "M1", Reason: "b"}, {Rule: "M5", Part: "x", Reason: "a"}, {Rule: "M5", Part: "y", Reason: "a"},
		{Rule: "R2", Reason: "a"}, {Rule: "R4", Part: "z", Reason: "c"},
	}
	want := []struct{ rules, reason string }{{"M1, R2, and parts of M5", "a"}, {"M1", "b"}, {"parts of R4", "c"}}
	gaps := Gaps(all)
	if len(gaps) != len(want) || Blind(all) != 2 {
		t.Fatalf("%v, %d rules are blind", gaps, Blind(all))
	}
	for i, w := range want {
		if g := gaps[i]; g.String() != w.rules || g.Reason != w.reason {
			t.Errorf("%s: %s, want %v", g, g.Reason, w)
		}
	}
}
