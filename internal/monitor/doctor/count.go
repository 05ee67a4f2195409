package doctor

// Count gives the tally of anomalies.
func Count(anomalies []Anomaly) (t Tally) {
	for _, a := range anomalies {
		switch a.Severity {
		case Critical:
			t.Critical++
		case Warning:
			t.Warning++
		default:
			t.Info++
		}
	}
	return t
}
