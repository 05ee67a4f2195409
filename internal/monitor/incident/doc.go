// Package incident tells what happened to a cluster: first what is still wrong, then each outage, then routine work.
//
// Data flows one way. Tell turns Facts into events (rows.go, events.go), groups the events into episodes (routine.go,
// outages.go), and words them last (entries.go, episode.go, words.go). A line carries its time in a field, so that a
// screen can show it in the reader's zone. Only routine work and lesser trouble are ever left out for lack of room.
//
// Package lookout collects the Facts, and exports some of the types. All functions are pure.
package incident
