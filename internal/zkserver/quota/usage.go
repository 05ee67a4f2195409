package quota

import "strconv"

// Usage is what counts against a quota: the znode that it is for, all below it, and
// the bytes of their data, paths aside. It may also be a change of that.
type Usage struct{ Count, Bytes int64 }

// Of returns what a znode with this data counts.
func Of(data []byte) Usage { return Usage{1, int64(len(data))} }

// Add returns the sum of both.
func (u Usage) Add(o Usage) Usage { return Usage{u.Count + o.Count, u.Bytes + o.Bytes} }

// Minus returns what u is more than o.
func (u Usage) Minus(o Usage) Usage { return Usage{u.Count - o.Count, u.Bytes - o.Bytes} }

// Text returns what zookeeper_stats holds.
func (u Usage) Text() []byte {
	b := append(make([]byte, 0, 32), "count="...)
	b = strconv.AppendInt(b, u.Count, 10)
	b = append(b, ",bytes="...)
	return strconv.AppendInt(b, u.Bytes, 10)
}
