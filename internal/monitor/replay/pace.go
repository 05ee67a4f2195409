package replay

import "time"

const (
	// While nothing changes, each call of the sink's Ready advances the clock by 1/idleSteps of the remaining time.
	idleSteps = 30
	// minReadyInterval is the shortest replayed time between two calls of Ready.
	minReadyInterval = time.Second
	// maxReadyCalls limits the calls of Ready that follow changes, because each one examines all clusters. They
	// are spread over the replayed time. initialReadyCalls more are available from the start.
	maxReadyCalls, initialReadyCalls = 1000, 100
)

// pace decides when a replay next calls the sink's Ready, which marks a consistent state. The calls come one
// second after a change, then after two, four and so on, so that the sink sees which states last, and for how
// long.
type pace struct {
	began, end time.Time // the replayed period
	readyAt    time.Time // when Ready was last called
	changed    time.Time // when the tree last changed
	calls      int       // number of calls that followed changes
}

// next returns the time of the next call, and whether a change is the reason for it.
func (p *pace) next() (at time.Time, changed bool) {
	usual := p.readyAt.Add(max(minReadyInterval, p.end.Sub(p.readyAt)/idleSteps))
	from := p.readyAt
	if p.changed.After(from) {
		from = p.changed
	}
	soon := from.Add(max(minReadyInterval, from.Sub(p.changed)))
	played := float64(from.Sub(p.began)) / float64(max(p.end.Sub(p.began), 1))
	if p.calls < initialReadyCalls+int(maxReadyCalls*played) && soon.Before(usual) {
		return soon, true
	}
	return usual, false
}
