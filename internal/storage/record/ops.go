package record

import "github.com/hquorum/hquorum/shim/store"

// Ops returns the operations that append r to the log and make it the head.
func (r *Record) Ops() []store.Op { return appendOps(r.Head, r.Append(nil)) }

// Ops returns the operations that append j to the log as one record and make it the head.
func (j *Joined) Ops() []store.Op { return appendOps(j.Head, j.Append(nil)) }

func appendOps(h Head, encoded []byte) []store.Op {
	return []store.Op{
		{Key: HeadKey, Value: h.Append(nil)},
		{Key: store.Key(LogKey(h.Zxid)), Value: encoded},
	}
}
