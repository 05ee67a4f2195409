package contest

import (
	"strings"

	stored "github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/test/faults/election/judge"
)

// Transactions returns the transactions that a revision appended to the log below prefix.
func Transactions(prefix string, r judge.Revision) (out []judge.Txn, err error) {
	for _, e := range r.Events {
		if e.Delete || !strings.HasPrefix(e.Key, prefix+stored.LogPrefix) {
			continue
		}
		written, err := stored.DecodeRecord([]byte(e.Value))
		if err != nil {
			return nil, err
		}
		for i, t := range written.Txns {
			out = append(out, judge.Txn{Zxid: int64(written.First()) + int64(i), Steps: steps(t.Changes)})
		}
	}
	return out, nil
}

func steps(changes []stored.Change) (out []judge.Step) {
	for _, c := range changes {
		switch c.Kind {
		case stored.ZnodeCreated:
			out = append(out, judge.Step{Kind: judge.Made, Path: string(c.Path), Session: int64(c.Owner)})
		case stored.ZnodeDeleted:
			out = append(out, judge.Step{Kind: judge.Gone, Path: string(c.Path)})
		case stored.SessionEnded:
			out = append(out, judge.Step{Kind: judge.Ended, Session: int64(c.ID)})
		default:
		}
	}
	return out
}
