// Package incident reports what happened to a cluster during a period: first what is still wrong, then each outage,
// then routine work. It also stores the doctor's past findings, in a FindingLog.
//
// Data flows one way. Tell turns Facts into events (rows.go, events.go), groups the events into restarts and outages
// (routine.go, outages.go), and only then produces text (entries.go, outages_text.go, incident.go). An entry carries
// its time in a field, so that a screen can show it in the user's time zone. Only routine work and minor events are
// ever left out for lack of room.
//
// The monitor collects the Facts. All functions are pure, apart from the FindingLog, whose file format log.go
// describes.
package incident
