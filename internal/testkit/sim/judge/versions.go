package judge

import "time"

// Version is the state of a znode after a transaction.
type Version struct {
	Seq   Seq
	At    time.Duration
	Zxid  int64
	Owner int64 // the session of an ephemeral znode; 0 for other znodes and after a delete
	Data  []byte
}

// Versions returns all versions of the znode at path in the log. It skips unreadable records.
func Versions(h *History, path string) []Version {
	var out []Version
	owner := int64(0)
	for _, c := range h.Changes {
		s, err := decodeChange(c)
		if err != nil || s.log == nil {
			continue
		}
		for _, t := range s.log.txns {
			for _, x := range t.steps {
				if x.path != path {
					continue
				}
				switch x.kind {
				case created, deleted:
					owner = x.owner
				case dataSet:
				default:
					continue
				}
				out = append(out, Version{Seq: c.Seq, At: c.At, Zxid: t.zxid, Owner: owner, Data: x.data})
			}
		}
	}
	return out
}

// Shown is the last zxid at some moment.
type Shown struct {
	Revision, Zxid int64
	At             time.Duration
}

// Records returns the end of each record in the log. It skips unreadable records.
func Records(h *History) []Shown {
	var out []Shown
	for _, c := range h.Changes {
		if s, err := decodeChange(c); err == nil && s.log != nil {
			out = append(out, Shown{c.Revision, s.log.zxid, c.At})
		}
	}
	return out
}
