package zkcli

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

// The znodes of a quota (class Quotas).
const limitsName, statsName = "zookeeper_limits", "zookeeper_stats"

// track is what these znodes hold (class StatsTrack): names and numbers.
type track map[string]int64

var (
	bounds = []struct {
		option, letter, key, what string
		least                     int64
	}{
		{"count", "n", "count", "znodes there should be at most", 1},
		{"bytes", "b", "bytes", "bytes of data there should be at most", 0},
		{"hard-count", "N", "countHardLimit", "znodes there may be at most", 1},
		{"hard-bytes", "B", "byteHardLimit", "bytes of data there may be at most", 0},
	}
	unlimited = track{"count": -1, "bytes": -1, "countHardLimit": -1, "byteHardLimit": -1}
)

// String is what the znode holds. The order, and the = before the first of the
// newer fields, are for ZooKeeper 3.4 to read it.
func (t track) String() string {
	get := func(key string) int64 {
		if v, ok := t[key]; ok {
			return v
		}
		return -1
	}
	text := fmt.Sprintf("count=%d,bytes=%d", get("count"), get("bytes"))
	sign := "=;"
	for _, key := range slices.Sorted(maps.Keys(t)) {
		if key != "count" && key != "bytes" {
			text += fmt.Sprintf("%s%s=%d", sign, key, t[key])
			sign = ";"
		}
	}
	return text
}

// quotaOf is where the quota of a znode is.
func quotaOf(p znode.Path) znode.Path { return znode.Quota + p }

// belowRoot refuses the root, which has no quota.
func (c *call) belowRoot() error {
	if c.path == znode.Root {
		return fmt.Errorf("%s /: ZooKeeper has quotas only for what is below the root", c.verb.name)
	}
	return nil
}

// readTrack reads one of a quota's znodes.
func (c *call) readTrack(ctx context.Context, p znode.Path) (track, error) {
	data, _, err := c.Get(ctx, p, false)
	if err != nil {
		return nil, err
	}
	t, err := quota.Parse(data)
	if err != nil {
		return nil, fmt.Errorf("%q is not a quota", data)
	}
	return t, nil
}

func listQuota(ctx context.Context, c *call) error {
	if err := c.belowRoot(); err != nil {
		return err
	}
	c.logf("absolute path is %s", quotaOf(c.path).Child(limitsName))
	limits, err := c.readTrack(ctx, quotaOf(c.path).Child(limitsName))
	if errors.Is(err, proto.NoNode) {
		return fmt.Errorf("quota for %s does not exist.", c.path)
	}
	if err != nil {
		return err
	}
	stats, err := c.readTrack(ctx, quotaOf(c.path).Child(statsName))
	if err != nil {
		return err
	}
	return c.printResult(struct {
		about
		Limits track `json:"limits"`
		Stats  track `json:"stats"`
	}{of(c.path, nil), limits, stats}, func() {
		c.print("Output quota for %s %s", c.path, limits)
		c.print("Output stat for %s %s", c.path, stats)
	})
}

func setQuota(ctx context.Context, c *call) error {
	if err := c.belowRoot(); err != nil {
		return err
	}
	wanted := track{}
	for _, b := range bounds {
		if !c.options.Changed(b.option) {
			continue
		}
		n, _ := c.options.GetInt64(b.option) // it is one
		if n < b.least {
			return fmt.Errorf("-%s %d: it must be at least %d; `delquota -%s` removes it", b.letter, n, b.least, b.letter)
		}
		wanted[b.key] = n
	}
	switch {
	case len(wanted) == 0:
		return fmt.Errorf("setquota needs one of -n, -b, -N and -B. Usage: %s", c.verb.line())
	case strings.HasPrefix(string(c.path), string(znode.Quota)):
		return fmt.Errorf("cannot set a quota under the path: %s", znode.Quota)
	}
	if _, err := c.Exists(ctx, c.path, false); err != nil {
		return err
	}
	if err := c.alone(ctx, c.path); err != nil {
		return err
	}
	return c.putQuota(ctx, c.path, wanted)
}

// alone looks for quotas above and below, beside which ZooKeeper has none.
func (c *call) alone(ctx context.Context, p znode.Path) error {
	limited := func(q znode.Path) (bool, error) {
		_, err := c.Exists(ctx, q.Child(limitsName), false)
		if errors.Is(err, proto.NoNode) {
			return false, nil
		}
		return err == nil, err
	}
	for a := p.Parent(); a != znode.Root; a = a.Parent() {
		if yes, err := limited(quotaOf(a)); err != nil {
			return err
		} else if yes {
			return fmt.Errorf("%s has a parent %s which has a quota", p, a)
		}
	}
	err := c.visit(ctx, quotaOf(p), false, nil, func(q znode.Path) error {
		if q != quotaOf(p) && q.Name() == limitsName && q.Parent() != quotaOf(p) {
			return fmt.Errorf("%s has a child %s which has a quota", p, strings.TrimPrefix(string(q.Parent()), string(znode.Quota)))
		}
		return nil
	})
	if errors.Is(err, proto.NoNode) {
		return nil
	}
	return err
}

// putQuota writes the limits, and makes the znodes where there are none.
func (c *call) putQuota(ctx context.Context, p znode.Path, wanted track) error {
	at := quotaOf(p)
	limits, err := c.readTrack(ctx, at.Child(limitsName))
	fresh := errors.Is(err, proto.NoNode)
	switch {
	case fresh:
		limits = maps.Clone(unlimited)
	case err != nil:
		return err
	}
	maps.Copy(limits, wanted)
	if fresh {
		if err := c.makeQuota(ctx, at, limits); err != nil {
			return err
		}
	}
	stats, err := c.readTrack(ctx, at.Child(statsName))
	if err != nil {
		return err
	}
	if stats["count"] == 0 { // it would count the znode itself
		c.logf("the quota is written, but this server does not count usage, and so does not enforce it")
	}
	c.exceeded(limits, stats)
	if !fresh {
		_, err = c.Set(ctx, at.Child(limitsName), []byte(limits.String()), -1)
	}
	c.result = struct {
		about
		Limits track `json:"limits"`
		Stats  track `json:"stats"`
	}{of(p, nil), limits, stats}
	return err
}

// makeQuota makes the znodes in zkCli's order; the quorum starts to count when the
// limits are there.
func (c *call) makeQuota(ctx context.Context, at znode.Path, limits track) error {
	var above []znode.Path
	for a := at; znodepaths.Within(string(a), string(znode.Quota)); a = a.Parent() {
		above = append(above, a)
	}
	for _, a := range slices.Backward(above) {
		if err := c.make(ctx, a, nil); err != nil {
			return err
		}
	}
	if err := c.make(ctx, at.Child(limitsName), []byte(limits.String())); err != nil {
		return err
	}
	return c.make(ctx, at.Child(statsName), []byte(track{"count": 0, "bytes": 0}.String()))
}

// make makes a znode unless there is one.
func (c *call) make(ctx context.Context, p znode.Path, data []byte) error {
	_, err := c.Create(ctx, p, data, znode.OpenACL, znode.ModePersistent, 0)
	if errors.Is(err, proto.NodeExists) {
		return nil
	}
	return err
}

// exceeded warns of what is too much already.
func (c *call) exceeded(limits, stats track) {
	for _, w := range []struct{ what, key, soft, hard string }{
		{"count", "count", "count", "countHardLimit"}, {"bytes", "bytes", "bytes", "byteHardLimit"},
	} {
		over := func(key string) bool { v, ok := limits[key]; return ok && v > -1 && v < stats[w.key] }
		if over(w.soft) || over(w.hard) {
			c.print("[Warning]: the %s quota you create is less than the existing %s:%d", w.what, w.what, stats[w.key])
		}
	}
}

func delQuota(ctx context.Context, c *call) error {
	if err := c.belowRoot(); err != nil {
		return err
	}
	at := quotaOf(c.path)
	limits, err := c.readTrack(ctx, at.Child(limitsName))
	if errors.Is(err, proto.NoNode) {
		return c.printResult(of(c.path, nil), func() { c.print("Quota does not exist for %s", c.path) })
	}
	if err != nil {
		return err
	}
	some := false
	for _, b := range bounds {
		if c.has(b.option) {
			limits[b.key] = -1
			some = true
		}
	}
	if some {
		_, err := c.Set(ctx, at.Child(limitsName), []byte(limits.String()), -1)
		return err
	}
	for _, name := range []string{limitsName, statsName} {
		if err := c.Delete(ctx, at.Child(name), -1); err != nil && !errors.Is(err, proto.NoNode) {
			return err
		}
	}
	return c.trim(ctx, at)
}

// trim deletes what nothing is below any more.
func (c *call) trim(ctx context.Context, at znode.Path) error {
	for ; at != znode.Quota; at = at.Parent() {
		err := c.Delete(ctx, at, -1)
		if errors.Is(err, proto.NotEmpty) {
			return nil
		}
		if err != nil && !errors.Is(err, proto.NoNode) {
			return err
		}
	}
	return nil
}
