package rollback

import (
	"slices"
	"strings"
	"testing"
	"time"
)

// names has a letter for each fact, in the order of the columns below.
const names = "LNGMEDPQIRA"

func factsOf(has func(letter byte) bool) (f Facts) {
	if has('L') {
		f.Claim = &Claim{Noted: has('N')}
	}
	if has('G') {
		f.Gone = errEmpty
	}
	f.HasMark, f.OtherEndpoints, f.Disputed, f.DisputePosted = has('M'), has('E'), has('D'), has('P')
	f.Required, f.Imported, f.Restored, f.RestoredLastStart = has('Q'), has('I'), has('R'), has('A')
	return f
}

// TestDecideMatchesTheTableInEveryState walks every state that a server can be in. Exactly one row must match it. In a
// row, y and n mean that a fact holds or does not, and a dot means either. The columns are: writes are Lacking, the
// loss is Noted, the tree is Gone, the server has a Mark, OtherEndpoints, Disputed, DisputePosted, reQuired, Imported,
// Restored, Again.
func TestDecideMatchesTheTableInEveryState(t *testing.T) {
	rows := map[string]struct {
		patterns string
		want     Decision
	}{
		"all is there":                     {"n.ny.....n. n.nn...n.n.", Decision{}},
		"the tree is gone":                 {"n.y.....n..", Decision{Step: Refuse}},
		"a required tree is missing":       {"n.nn...yn..", Decision{Step: Refuse}},
		"another tree was imported":        {"n.y.....yn. n.nn...yyn.", Decision{}},
		"writes are missing":               {"yn..nnn..n.", Decision{Step: Report}},
		"another server has reported them": {"yy.......n.", Decision{Step: Note}},
		"they may be in another store":     {"yn..y....n.", Decision{Step: Post}},
		"other servers have disputed them": {"yn..ny...n. yn..nny..n.", Decision{Step: Post}},
		"the operator confirms the loss":   {"y.....n..yn", Decision{Step: Note, Assume: true}},
		"the operator decides a dispute":   {"y.....y..yn", Decision{Step: Note, Accept: true, Assume: true}},
		"a second restore":                 {"y.....n..yy", Decision{Step: Note}},
		"a second restore, with a dispute": {"y.....y..yy", Decision{Step: Note, Accept: true}},
		"a restore that it has missed":     {"n.ny..n..yn n.nn..nn.yn n.y...n.yyn n.nn..nyyyn", Decision{Assume: true}},
		"a dispute, but no claim": {
			"n.ny..y..yn n.y...y.yyn n.nn..yn.y. n.nn..yyyy.", Decision{Accept: true, Assume: true},
		},
		"the same, with a Mark, said again": {"n.ny..y..yy n.y...y.yyy", Decision{Accept: true}},
		"a leftover option":                 {"n.ny..n..yy n.y...n.yyy", Decision{Leftover: true}},
		"the same without a Mark":           {"n.nn..nn.yy n.nn..nyyyy", Decision{Assume: true, Leftover: true}},
	}
	for state := range 1 << len(names) {
		has := func(letter byte) bool { return state>>strings.IndexByte(names, letter)&1 == 1 }
		if has('L') && has('G') || (has('L') || has('G')) && !has('M') || has('A') && !has('R') {
			continue // impossible
		}
		facts, matches := factsOf(has), 0
		for name, row := range rows {
			for pattern := range strings.FieldsSeq(row.patterns) {
				if !fits(pattern, has) {
					continue
				}
				matches++
				if got := Decide(facts); got != row.want {
					t.Errorf("%s: %+v: got %+v; want %+v", name, facts, got, row.want)
				}
			}
		}
		if matches != 1 {
			t.Errorf("%+v: got %d rows; want 1", facts, matches)
		}
	}
}

func fits(pattern string, has func(letter byte) bool) bool {
	for i := range len(names) {
		if pattern[i] != '.' && has(names[i]) != (pattern[i] == 'y') {
			return false
		}
	}
	return true
}

func TestDisputantsOmitsAcceptedAndOldDisputes(t *testing.T) {
	now := time.Now()
	got := Disputants(map[string]Dispute{
		"open":     {Loss{After: 6, Noticed: now.Add(-time.Hour)}},
		"accepted": {Loss{After: 5, Noticed: now}},
		"gone":     {Loss{After: 6, Noticed: now.Add(-25 * time.Hour)}},
	}, []Loss{{After: 5}}, now)
	if want := []string{"open"}; !slices.Equal(got, want) {
		t.Errorf("Disputants = %q; want %q", got, want)
	}
}
