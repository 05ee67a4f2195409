package external

import (
	"slices"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// roll is the outcome of comparing the endpoints with etcd's members.
type roll struct {
	// direct means that the endpoints are addresses of members. Otherwise they may be those of a load balancer.
	direct   bool
	voters   int
	removed  []string // endpoints at which etcd has no member
	unlisted []string // addresses of voters that no endpoint reaches
}

// callRoll compares endpoints with members, which may be nil. An endpoint belongs to the member that advertises its
// address, or that has last answered there.
func callRoll(endpoints []*endpoint, members []*pb.Member) (r roll) {
	const usualVoters = 3
	switch {
	case members == nil:
		return roll{direct: true, voters: len(endpoints)}
	case proxied(members):
		return roll{voters: usualVoters}
	}
	for _, e := range endpoints {
		gone := e.silent && e.status != nil && !slices.ContainsFunc(members, e.reaches)
		r.direct = r.direct || gone || slices.ContainsFunc(members, e.advertisedBy)
	}
	for _, e := range endpoints {
		if r.direct && e.silent && !slices.ContainsFunc(members, e.reaches) {
			r.removed = append(r.removed, e.name)
		}
	}
	for _, m := range members {
		if m.IsLearner {
			continue
		}
		r.voters++
		reached := slices.ContainsFunc(endpoints, func(e *endpoint) bool { return e.reaches(m) })
		if r.direct && !reached && len(m.ClientURLs) > 0 {
			r.unlisted = append(r.unlisted, addressOf(m.ClientURLs[0]))
		}
	}
	slices.Sort(r.unlisted)
	return r
}

func (e *endpoint) advertisedBy(m *pb.Member) bool {
	return slices.ContainsFunc(m.ClientURLs, func(url string) bool {
		return strings.EqualFold(addressOf(url), addressOf(e.name))
	})
}

func (e *endpoint) reaches(m *pb.Member) bool {
	return e.advertisedBy(m) || e.status.GetHeader().GetMemberId() == m.ID
}

// survives returns how many more members may fail if so many voters' endpoints are up and down, or -1. One endpoint
// that is up proves that etcd has a majority. Members that no endpoint shows are assumed to be up.
func (r roll) survives(up, down int) int {
	spare := max((r.voters-1)/2-down, 0)
	if r.direct && r.unlisted != nil || up == 0 {
		return min(spare, up-1)
	}
	return spare
}
