package locate

import (
	"math/rand/v2"
	"slices"
)

// reshape takes the table through each kind of change, in a random order.
func (tb *table) reshape(random *rand.Rand) {
	split := func() { tb.step("split", tb.newRow(random)) }
	merge := func() {
		if len(tb.regions) == 1 {
			split()
		}
		i := random.IntN(len(tb.regions) - 1)
		tb.step("merge", tb.regions[i].Start, tb.regions[i+1].Start)
	}
	saved := false
	saveOrRestore := func() {
		tb.step("disable")
		if saved {
			tb.step("restore")
		} else {
			tb.run("snapshot")
		}
		saved = true
		tb.step("enable")
	}
	changes := []func(){
		split, split, split, merge, merge, merge, saveOrRestore, saveOrRestore,
		func() { tb.step("move", tb.newRow(random)) },
		func() { tb.step("janitor-on") },
		func() {
			tb.run("disable")
			tb.step([]string{"truncate", "truncate-preserve"}[random.IntN(2)])
		},
	}
	random.Shuffle(len(changes), func(i, j int) { changes[i], changes[j] = changes[j], changes[i] })
	tb.run("janitor-off")
	tb.step("create", "2c", "61")
	for _, change := range changes {
		change()
	}
	tb.run("disable")
	tb.run("drop")
}

// newRow returns a row that was never a boundary. Its bytes sort around the comma in the keys of hbase:meta.
func (tb *table) newRow(random *rand.Rand) (row string) {
	alphabet := []string{"00", "20", "2c", "2e", "39", "61", "80", "ff"}
	for slices.Contains(tb.bounds, row) || random.IntN(3) == 0 {
		row += alphabet[random.IntN(len(alphabet))]
	}
	return row
}
