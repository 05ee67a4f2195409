package doctor

// Tally counts anomalies by their severity.
type Tally struct {
	Critical int `json:"critical"`
	Warning  int `json:"warning"`
	Info     int `json:"info"`
}

// Total counts all of them.
func (t Tally) Total() int { return t.Critical + t.Warning + t.Info }
