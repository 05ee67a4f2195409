package quota

import (
	"errors"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/shim/znode"
)

// ErrText: a zookeeper_limits that ZooKeeper could not read either.
var ErrText = errors.New("quota: not names and numbers")

// Limits are what a quota allows; -1 is no limit. Where there is a hard one the
// soft one counts for nothing.
type Limits struct {
	Count, Bytes         int64 // soft: going beyond is noted
	HardCount, HardBytes int64 // going beyond is refused
}

// Unlimited allows everything.
var Unlimited = Limits{-1, -1, -1, -1}

// Parse reads what the znodes of a quota hold, names and numbers, such as
// count=4,bytes=5=;byteHardLimit=10;countHardLimit=6. The error is ErrText.
func Parse(data []byte) (map[string]int64, error) {
	said := map[string]int64{}
	for _, pair := range strings.FieldsFunc(string(data), func(r rune) bool { return r == ',' || r == ';' }) {
		parts := strings.Split(pair, "=")
		if len(parts) < 2 {
			return nil, ErrText
		}
		n := int64(-1)
		if parts[1] != "" {
			var err error
			if n, err = strconv.ParseInt(parts[1], 10, 64); err != nil {
				return nil, ErrText
			}
		}
		said[parts[0]] = n
	}
	return said, nil
}

// ParseLimits reads what zookeeper_limits holds. It returns Unlimited with an ErrText.
func ParseLimits(data []byte) (Limits, error) {
	said, err := Parse(data)
	l := Unlimited
	for key, limit := range map[string]*int64{"count": &l.Count, "bytes": &l.Bytes, "countHardLimit": &l.HardCount, "byteHardLimit": &l.HardBytes} {
		if n, is := said[key]; is {
			*limit = n
		}
	}
	return l, err
}

// MostCount and MostBytes return the limit that counts and whether it is a hard
// one; -1 if there is none.
func (l Limits) MostCount() (limit int64, hard bool) { return most(l.Count, l.HardCount) }

// MostBytes see MostCount.
func (l Limits) MostBytes() (limit int64, hard bool) { return most(l.Bytes, l.HardBytes) }

func most(soft, hard int64) (int64, bool) {
	if hard > -1 {
		return hard, true
	}
	return max(soft, -1), false
}

// Excess is a change that goes beyond a limit.
type Excess struct {
	Of    znode.Path // whose quota it is
	Path  znode.Path // what would change
	Bytes bool       // it is about bytes, else about znodes
	Hard  bool       // the change is refused
	// Would is what there would be, Limit what there may be.
	Would, Limit int64
}

// Check returns where change, added to what there is, goes beyond l: bytes and
// znodes each if the change is about them, and nothing behind a hard one. They have
// no paths.
func (l Limits) Check(is, change Usage) []Excess {
	var all []Excess
	if limit, hard := l.MostCount(); change.Count != 0 && limit > -1 && is.Count+change.Count > limit {
		all = append(all, Excess{Hard: hard, Would: is.Count + change.Count, Limit: limit})
		if hard {
			return all
		}
	}
	if limit, hard := l.MostBytes(); change.Bytes != 0 && limit > -1 && is.Bytes+change.Bytes > limit {
		all = append(all, Excess{Bytes: true, Hard: hard, Would: is.Bytes + change.Bytes, Limit: limit})
	}
	return all
}
