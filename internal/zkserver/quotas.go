package zkserver

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/zkserver/admin"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
)

// exceeded counts what this server, when it writes, finds to go beyond a quota.
type exceeded struct {
	log zerolog.Logger // sampled: clients can make it happen often

	mu   sync.Mutex
	soft int64
	hard map[string]int64 // by namespace
}

func newExceeded(log zerolog.Logger) *exceeded {
	return &exceeded{
		log:  log.Sample(&zerolog.BurstSampler{Burst: 10, Period: 10 * time.Second}),
		hard: map[string]int64{},
	}
}

// note is called while the tree stands still.
func (x *exceeded) note(e quota.Excess) {
	x.mu.Lock()
	if e.Hard {
		x.hard[quota.Namespace(e.Path)]++
	} else {
		x.soft++
	}
	x.mu.Unlock()
	of := "znodes"
	if e.Bytes {
		of = "bytes"
	}
	x.log.Warn().Str("quota", string(e.Of)).Str("path", string(e.Path)).Str("of", of).Bool("hard", e.Hard).Int64("would", e.Would).Int64("limit", e.Limit).
		Msg("quota exceeded")
}

// quotas sums up the quotas of each namespace, as ZooKeeper's metrics do (class
// QuotaMetricsUtils): a missing limit is -1.
func (s *Server) quotas() (all []admin.Quota, soft int64) {
	by := map[string]*admin.Quota{}
	of := func(namespace string) *admin.Quota {
		q := by[namespace]
		if q == nil {
			q = &admin.Quota{Namespace: namespace}
			by[namespace] = q
		}
		return q
	}
	s.replica.View(func(v *replica.View) {
		for q := range v.Quotas() {
			sum := of(quota.Namespace(q.Of))
			count, _ := q.Limits.MostCount()
			bytes, _ := q.Limits.MostBytes()
			sum.Kept = true
			sum.CountLimit, sum.BytesLimit = sum.CountLimit+count, sum.BytesLimit+bytes
			sum.Count, sum.Bytes = sum.Count+q.Usage.Count, sum.Bytes+q.Usage.Bytes
		}
	})
	x := s.exceeded
	x.mu.Lock()
	defer x.mu.Unlock()
	for namespace, n := range x.hard {
		of(namespace).Refused = n
	}
	for _, q := range by {
		all = append(all, *q)
	}
	slices.SortFunc(all, func(a, b admin.Quota) int { return cmp.Compare(a.Namespace, b.Namespace) })
	return all, x.soft
}
