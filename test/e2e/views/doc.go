// Package views tests what hquorum shows of a real HBase: the model, look-ups, the dashboard and the history.
//
// These checks only observe, so they share one HBase for each version and quorum (day_test.go). The incident report
// needs more servers and more faults, and has an HBase of its own (incident_test.go).
package views
