package incident

import (
	"bytes"
	"encoding/json"
	"fmt"
	"hash/crc32"
	"strconv"
	"sync"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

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
