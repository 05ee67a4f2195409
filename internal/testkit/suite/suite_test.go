package suite

import "testing"

// fate records what becomes of a test.
type fate struct {
	testing.TB
	is string
}

func (f *fate) Skipf(string, ...any)  { f.is = "skips" }
func (f *fate) Fatalf(string, ...any) { f.is = "fails" }

func TestIn(t *testing.T) {
	for _, c := range []struct {
		selected Name
		suites   []Name
		want     string
	}{
		{"", []Name{Move, Sample}, "runs small"},
		{"", []Name{Move}, "skips small"},
		{Quick, []Name{Move, Sample}, "skips small"},
		{Sample, []Name{Move, Sample}, "runs small"},
		{Move, []Name{Move, Sample}, "runs full"},
		{Move, []Name{Quick}, "skips full"},
	} {
		t.Setenv("TEST_SUITE", string(c.selected))
		f := &fate{t, "runs"}
		In(f, c.suites...)
		if got := f.is + Size(" small", " full"); got != c.want {
			t.Errorf("a test of %q in the suite %q: got %q; want %q", c.suites, c.selected, got, c.want)
		}
	}
}

func TestLacksSkipsExceptInCI(t *testing.T) {
	for ci, want := range map[string]string{"": "skips", "true": "fails"} {
		t.Setenv("CI", ci)
		f := &fate{t, "runs"}
		Lacks(f, "root")
		if f.is != want {
			t.Errorf("with CI=%s: got %q; want %q", ci, f.is, want)
		}
	}
}
