// Package logbook keeps the doctor's verdicts and findings in the history's directory, and reads them back.
//
// Each line says that the doctor saw one thing from one time until another, and needs no other line. While the thing
// lasts, the line's end is overwritten in place. So a crash leaves nothing to repair, and time without a line is time
// that nobody watched.
//
// The files are named after their start, and the oldest are deleted first. Each line is "CRC FROM UNTIL JSON": the
// CRC-32 of the rest in hex, and two times in Unix milliseconds. The JSON has cluster (empty for the quorum), and one
// of state with details, found, silenced, resolved, skipped or masters. A finding lists at most 50 subjects. UNTIL is
// overwritten each second while the line is true. Readers skip bad lines.
//
// The doctor never waits for the disk. A FindingLog is safe for concurrent use.
package incident
