package replay

import (
	"time"

	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
	"github.com/hquorum/hquorum/internal/zkserver/history"
)

var _ sourceapi.Loads = (*Quorum)(nil)

// Loads implements hbasemodel.Loads. ZooKeeper's files contain no loads.
func (q *Quorum) Loads(since time.Time) ([]sourceapi.Load, error) {
	return loads(q.o.historyDir(), since, q.Now())
}

// Loads returns the loads that the history in dir has recorded from since until now.
func Loads(dir string, since time.Time) ([]sourceapi.Load, error) {
	return loads(dir, since, time.Time{})
}

func loads(dir string, since, until time.Time) (all []sourceapi.Load, err error) {
	recorded, err := history.Loads(dir, since, until)
	for _, l := range recorded {
		all = append(all, sourceapi.Load(l))
	}
	return all, err
}
