package incident

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file, log_writer.go and log_read.go implement the finding log, which keeps the doctor's verdicts and findings in
// the history's directory, and reads them back.
//
// Each line states that the doctor saw one thing from one time until another, and depends on no other line. While the
// thing lasts, the line's end time is overwritten in place. So a crash leaves nothing to repair, and a time without a
// line is a time in which the doctor was not watching.
//
// The files are named after their start time, and the oldest are deleted first. Each line is "CRC FROM UNTIL JSON": the
// CRC-32 of the rest in hex, and two times in Unix milliseconds. The JSON has cluster (empty for the quorum), and one
// of state with details, found, silenced, resolved, skipped or masters. A finding lists at most 50 subjects. UNTIL is
// overwritten each second while the line is true. Readers skip bad lines.
//
// The doctor never waits for the disk. A FindingLog is safe for concurrent use.

// LogOptions configure a FindingLog. A log that is only read needs just Dir.
type LogOptions struct {
	// Dir is the history's directory.
	Dir string
	// Age and Size (in bytes) limit what is kept.
	Age  time.Duration
	Size int64
	Log  zerolog.Logger
}

// LogHolder is a quorum whose doctor has a FindingLog. The FindingLog is nil if there is no history.
type LogHolder interface{ FindingLog() *FindingLog }

// Assessment is the doctor's verdict and findings for a cluster at one moment.
type Assessment struct {
	// State is the verdict in one word. The FindingLog does not interpret Details.
	State           string
	Details         json.RawMessage
	Found, Silenced []doctor.Anomaly
	Skipped         []doctor.NotExamined
}

// Evaluation is an Assessment together with what the FindingLog needs to record it.
type Evaluation struct {
	Assessment
	// Cluster is empty for the quorum itself.
	Cluster string
	// At is the time of the evaluation. It is valid until the next one, but not after Expires.
	At, Expires time.Time
	// Fingerprint is the part of Details whose changes must be recorded at once.
	Fingerprint string
	// Masters has the readiness of the active master, by its epoch.
	Masters map[int64]*hbasemodel.Readiness
	// Resolved are the findings that have just ended, each as it was at its worst.
	Resolved []doctor.Anomaly
}

const (
	// maxMessageDelay is how long a changed message of the same finding may go unrecorded. Many messages count seconds,
	// and so change all the time.
	maxMessageDelay = time.Minute
	// maxWaitingBytes bounds the memory for lines that wait for a slow or full disk.
	maxWaitingBytes = 8 << 20
)

// FindingLog records evaluations. Create it with NewFindingLog, and call Run to have them written.
type FindingLog struct {
	o      LogOptions
	writer writer

	// mu guards the remaining fields, and all series and spans. It is never held during disk I/O. A flush locks
	// writer.mu first.
	mu      sync.Mutex
	series  map[string]*series // by cluster
	waiting []*span            // the spans whose final end time is not on disk yet, the oldest first
	bytes   int                // the total length of the texts in waiting
}

// series is an uninterrupted series of evaluations of one cluster.
type series struct {
	open                 map[string]*span // by text; all of them are in FindingLog.waiting
	gist                 string
	changedAt, updatedAt time.Time // when gist last changed, and when open was last updated
	expires              time.Time // the Expires of the last evaluation
}

// span is a line whose end time keeps advancing until over is set.
type span struct {
	line
	over bool
}

// NewFindingLog returns a FindingLog. It touches no file.
func NewFindingLog(o LogOptions) *FindingLog {
	return &FindingLog{o: o, writer: writer{o: o, positions: map[*span]linePosition{}}, series: map[string]*series{}}
}

// Record records an evaluation.
func (b *FindingLog) Record(x Evaluation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.extend(x.Cluster, x.At)
	if b.bytes > maxWaitingBytes {
		b.end(x.Cluster)
		return
	}
	for _, a := range x.Resolved {
		b.add(logEntry{Cluster: x.Cluster, Resolved: pack(a)}.encode(), x.At).over = true
	}
	w := b.series[x.Cluster]
	if w == nil {
		w = &series{open: map[string]*span{}}
		b.series[x.Cluster] = w
	}
	w.expires = x.Expires
	if gist := x.gist(); gist != w.gist {
		w.gist, w.changedAt = gist, x.At
	}
	if x.At.Sub(w.updatedAt) >= min(x.At.Sub(w.changedAt)/4, maxMessageDelay) {
		b.setOpenSpans(w, x.texts(), x.At)
	}
}

// Interrupt ends the series of all clusters, because their znodes cannot be read. The series of the quorum itself
// continues.
func (b *FindingLog) Interrupt(at time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for cluster := range b.series {
		if cluster != "" {
			b.extend(cluster, at)
			b.end(cluster)
		}
	}
}

// setOpenSpans makes texts the open spans of a series. It ends the other spans, and starts the new ones.
func (b *FindingLog) setOpenSpans(w *series, texts []string, at time.Time) {
	w.updatedAt = at
	maps.DeleteFunc(w.open, func(text string, s *span) bool {
		s.over = !slices.Contains(texts, text)
		return s.over
	})
	for _, text := range texts {
		if w.open[text] == nil {
			w.open[text] = b.add(text, at)
		}
	}
}

func (b *FindingLog) add(text string, at time.Time) *span {
	s := &span{line: line{at, at, text}}
	b.waiting, b.bytes = append(b.waiting, s), b.bytes+len(text)
	return s
}

// extend extends a cluster's open spans to now. It ends the series instead if the next evaluation is overdue, or the
// clock was set back.
func (b *FindingLog) extend(cluster string, now time.Time) {
	now = now.Round(0) // the files go by the wall clock
	switch w := b.series[cluster]; {
	case w == nil:
	case now.After(w.expires), now.Before(w.updatedAt):
		b.end(cluster)
	default:
		for _, s := range w.open {
			s.until = now
		}
	}
}

func (b *FindingLog) end(cluster string) {
	if w := b.series[cluster]; w != nil {
		b.setOpenSpans(w, nil, w.updatedAt)
		delete(b.series, cluster)
	}
}

// gist returns a fingerprint of the evaluation that ignores the wording of its messages.
func (x *Evaluation) gist() string {
	var text strings.Builder
	fmt.Fprintln(&text, x.State, x.Fingerprint, x.Masters, len(x.Skipped))
	for _, a := range slices.Concat(x.Found, x.Silenced) {
		fmt.Fprintln(&text, a.Rule, a.Subject, a.Severity, a.Early, a.Stale, a.Cause)
	}
	return text.String()
}

// texts returns the entries that make up the assessment. The verdict comes last, so that a file that is cut off does
// not have it without its findings.
func (x *Evaluation) texts() (all []string) {
	for _, a := range x.Found {
		all = append(all, logEntry{Cluster: x.Cluster, Found: pack(a)}.encode())
	}
	for _, a := range x.Silenced {
		all = append(all, logEntry{Cluster: x.Cluster, Silenced: pack(a)}.encode())
	}
	if len(x.Skipped) > 0 {
		all = append(all, logEntry{Cluster: x.Cluster, Skipped: x.Skipped}.encode())
	}
	if len(x.Masters) > 0 {
		all = append(all, logEntry{Cluster: x.Cluster, Masters: x.Masters}.encode())
	}
	if x.State != "" {
		all = append(all, logEntry{Cluster: x.Cluster, State: x.State, Details: x.Details}.encode())
	}
	return all
}

// logEntry is the JSON of a line. It has a verdict, which is State and Details, or one of the fields after those.
type logEntry struct {
	Cluster string          `json:"cluster"`
	State   string          `json:"state,omitempty"`
	Details json.RawMessage `json:"details,omitempty"`

	Skipped  []doctor.NotExamined            `json:"skipped,omitempty"`
	Masters  map[int64]*hbasemodel.Readiness `json:"masters,omitempty"`
	Found    *doctor.Anomaly                 `json:"found,omitempty"`
	Silenced *doctor.Anomaly                 `json:"silenced,omitempty"`
	Resolved *doctor.Anomaly                 `json:"resolved,omitempty"`
}

func (e logEntry) encode() string {
	text, _ := json.Marshal(e) // readers skip the empty result of a failure
	return string(text)
}

// decoder caches decoded verdicts without their details. Verdicts make up half of all lines, and few of them differ
// otherwise.
type decoder map[string]logEntry

// decode returns an entry. It reads the details of a verdict only on request.
func (d decoder) decode(text []byte, details bool) (e logEntry, err error) {
	start, _, isVerdict := bytes.Cut(text, []byte(`,"details":`))
	if details || !isVerdict {
		err = json.Unmarshal(text, &e)
		return e, err
	}
	e, known := d[string(start)]
	if !known {
		err = json.Unmarshal([]byte(string(start)+"}"), &e)
		d[string(start)] = e
	}
	return e, err
}

// line is an encoded entry, with the time in which it was true.
type line struct {
	from, until time.Time
	text        string
}

// The columns at which a line's fields begin. The first field is a checksum of the others.
const fromColumn, untilColumn, textColumn = 9, 23, 37

func (l line) encode() []byte {
	rest := fmt.Appendf(nil, "%013d %013d %s\n", l.from.UnixMilli(), l.until.UnixMilli(), l.text)
	return append([]byte(checksum(rest)), rest...)
}

func checksum(text []byte) string { return fmt.Sprintf("%08x ", crc32.ChecksumIEEE(text)) }

// timesOf returns the times of an encoded line, unless it is damaged.
func timesOf(text []byte) (from, until time.Time, intact bool) {
	if len(text) < textColumn || string(text[:fromColumn]) != checksum(text[fromColumn:]) {
		return from, until, false
	}
	moment := func(digits []byte) time.Time {
		ms, _ := strconv.ParseInt(string(digits), 10, 64) // the checksum covers them
		return time.UnixMilli(ms)
	}
	return moment(text[fromColumn : untilColumn-1]), moment(text[untilColumn : textColumn-1]), true
}

// maxInstances bounds the subjects that a stored finding lists. Its message counts all of them.
const maxInstances = 50

// pack returns a finding as it is stored, and unpack restores its rule's explanation.
func pack(a doctor.Anomaly) *doctor.Anomaly {
	a.Explanation, a.Instances = "", a.Instances[:min(len(a.Instances), maxInstances)]
	return &a
}

func unpack(a doctor.Anomaly) doctor.Anomaly {
	a.Explanation = explanations()[a.Rule]
	return a
}

var explanations = sync.OnceValue(func() map[string]string {
	all := map[string]string{}
	for _, r := range doctor.AllRules() {
		all[r.ID] = r.Explanation
	}
	return all
})
