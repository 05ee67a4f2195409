//go:build linux

package availability

import (
	"regexp"
	"strconv"
	"sync/atomic"
	"testing"
	"time"
)

// minLengthToCount is the shortest trouble in whose second half hquorum status must count the members correctly.
const minLengthToCount = 40 * time.Second

// countWritable returns how many servers accept a write in the second half of a trouble that begins now.
func (q *site) countWritable(length time.Duration) int {
	end := time.Now().Add(length)
	time.Sleep(length / 2)
	var writable atomic.Int32
	_ = each(q.servers, func(s *server) error { // a failure only lowers the count
		for ; time.Now().Before(end); time.Sleep(time.Second) {
			err := s.write(nil)
			if err == nil && time.Now().Before(end) {
				writable.Add(1)
				break
			}
		}
		return nil
	})
	return int(writable.Load())
}

var memberCount = regexp.MustCompile(`(?m)^quorum +(\d+) of \d+ members`)

// checkMemberCount checks that neither a healthy server nor a victim counts more members than accepted writes during
// the trouble.
func checkMemberCount(t *testing.T, got *outcome) {
	check := func(status string) {
		if found := memberCount.FindStringSubmatch(status); found != nil {
			counted, _ := strconv.Atoi(found[1]) // it has only digits
			if counted > got.writable {
				t.Errorf("status: got\n%s\nwant a count of at most %d members", status, got.writable)
			}
		}
	}
	check(got.status)
	if got.victimStatusLate {
		t.Logf("the victim answered only after the repair: %q", memberCount.FindString(got.victimStatus))
		return
	}
	check(got.victimStatus)
}
