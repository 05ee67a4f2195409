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

// LogOptions configure a FindingLog. One that is only read needs just Dir.
type LogOptions struct {
	// Dir is the history's directory.
	Dir string
	// Age and Size (in bytes) limit what is kept.
	Age  time.Duration
	Size int64
	Log  zerolog.Logger
}

// LogHolder is a quorum whose doctor has a FindingLog. The FindingLog is nil if there is no history.
type LogHolder interface{ Logbook() *FindingLog }

// Assessment is what the doctor says about a cluster at one moment.
type Assessment struct {
	// State is the verdict in one word. The FindingLog does not interpret Details.
	State           string
	Details         json.RawMessage
	Found, Silenced []doctor.Anomaly
	Skipped         []doctor.NotExamined
}

// Evaluation is an Assessment as the doctor makes it.
type Evaluation struct {
	Assessment
	// Cluster is empty for the quorum itself.
	Cluster string
	// At is its time. It counts until the next one, but not after Expires.
	At, Expires time.Time
	// Gist is the part of Details whose changes must be recorded at once.
	Gist string
	// Masters has the readiness of the active master, by its epoch.
	Masters map[int64]*hbasemodel.Readiness
	// Resolved are the findings that have just ended, each as it was at its worst.
	Resolved []doctor.Anomaly
}

const (
	// maxRewordDelay is how long new words for the same findings may go unrecorded. Many messages count seconds.
	maxRewordDelay = time.Minute
	// maxWaitingBytes bounds what waits for a disk that is slow or full.
	maxWaitingBytes = 8 << 20
)

// FindingLog records examinations. Make it with NewFindingLog, and call Run to have them written.
type FindingLog struct {
	o      LogOptions
	writer writer

	mu      sync.Mutex
	watches map[string]*watch // by cluster
	waiting []*span           // those whose end is not on disk yet, the oldest first
	bytes   int               // of the texts in waiting
}

// watch is an unbroken series of examinations of one cluster.
type watch struct {
	open            map[string]*span // by text
	gist            string
	changed, worded time.Time // when gist was new, and when open was last updated
	expires         time.Time
}

// span is a line that grows until it is over.
type span struct {
	line
	over bool
}

// NewFindingLog returns a FindingLog. It touches no file.
func NewFindingLog(o LogOptions) *FindingLog {
	return &FindingLog{o: o, writer: writer{o: o, places: map[*span]place{}}, watches: map[string]*watch{}}
}

// Note records an examination.
func (b *FindingLog) Note(x Evaluation) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.extend(x.Cluster, x.At)
	if b.bytes > maxWaitingBytes {
		b.end(x.Cluster)
		return
	}
	for _, a := range x.Resolved {
		b.add(entry{Cluster: x.Cluster, Resolved: pack(a)}.encode(), x.At).over = true
	}
	w := b.watches[x.Cluster]
	if w == nil {
		w = &watch{open: map[string]*span{}}
		b.watches[x.Cluster] = w
	}
	w.expires = x.Expires
	if gist := x.gist(); gist != w.gist {
		w.gist, w.changed = gist, x.At
	}
	if x.At.Sub(w.worded) >= min(x.At.Sub(w.changed)/4, maxRewordDelay) {
		b.reword(w, x.texts(), x.At)
	}
}

// Interrupt records that the clusters are out of sight. The doctor still sees the quorum itself.
func (b *FindingLog) Interrupt(at time.Time) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for cluster := range b.watches {
		if cluster != "" {
			b.extend(cluster, at)
			b.end(cluster)
		}
	}
}

// reword makes texts the open spans of a watch.
func (b *FindingLog) reword(w *watch, texts []string, at time.Time) {
	w.worded = at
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

// extend lets a cluster's watch last until now. It ends the watch if the doctor is overdue, or the clock was set back.
func (b *FindingLog) extend(cluster string, now time.Time) {
	now = now.Round(0) // the files go by the wall clock
	switch w := b.watches[cluster]; {
	case w == nil:
	case now.After(w.expires), now.Before(w.worded):
		b.end(cluster)
	default:
		for _, s := range w.open {
			s.until = now
		}
	}
}

func (b *FindingLog) end(cluster string) {
	if w := b.watches[cluster]; w != nil {
		b.reword(w, nil, w.worded)
		delete(b.watches, cluster)
	}
}

// gist returns a text that changes whenever more than the words do.
func (x *Evaluation) gist() string {
	var text strings.Builder
	fmt.Fprintln(&text, x.State, x.Gist, x.Masters, len(x.Skipped))
	for _, a := range slices.Concat(x.Found, x.Silenced) {
		fmt.Fprintln(&text, a.Rule, a.Subject, a.Severity, a.Early, a.Stale, a.Cause)
	}
	return text.String()
}

// texts returns the entries that make up the assessment. The verdict comes last, so that a file that is cut off does
// not have it without its findings.
func (x *Evaluation) texts() (all []string) {
	for _, a := range x.Found {
		all = append(all, entry{Cluster: x.Cluster, Found: pack(a)}.encode())
	}
	for _, a := range x.Silenced {
		all = append(all, entry{Cluster: x.Cluster, Silenced: pack(a)}.encode())
	}
	if len(x.Skipped) > 0 {
		all = append(all, entry{Cluster: x.Cluster, Skipped: x.Skipped}.encode())
	}
	if len(x.Masters) > 0 {
		all = append(all, entry{Cluster: x.Cluster, Masters: x.Masters}.encode())
	}
	if x.State != "" {
		all = append(all, entry{Cluster: x.Cluster, State: x.State, Details: x.Details}.encode())
	}
	return all
}

// entry is the JSON of a line. It has a verdict, which is State and Details, or one of the fields after those.
type entry struct {
	Cluster string          `json:"cluster"`
	State   string          `json:"state,omitempty"`
	Details json.RawMessage `json:"details,omitempty"`

	Skipped  []doctor.NotExamined            `json:"skipped,omitempty"`
	Masters  map[int64]*hbasemodel.Readiness `json:"masters,omitempty"`
	Found    *doctor.Anomaly                 `json:"found,omitempty"`
	Silenced *doctor.Anomaly                 `json:"silenced,omitempty"`
	Resolved *doctor.Anomaly                 `json:"resolved,omitempty"`
}

func (e entry) encode() string {
	text, _ := json.Marshal(e) // readers skip the empty result of a failure
	return string(text)
}

// decoder remembers verdicts without their details, which are few, and make up half of all lines.
type decoder map[string]entry

// decode returns an entry. It reads the details of a verdict only on request.
func (d decoder) decode(text []byte, details bool) (e entry, err error) {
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
