// Package views tests what hquorum shows of a real HBase: the model, look-ups, the dashboard and the past.
//
// These only observe, so they share one HBase for each version and quorum (TestDay). The incident report needs more
// servers and more faults, and has an HBase of its own (TestNight).
package views
