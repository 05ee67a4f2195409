package quota_test

import (
	"errors"
	"slices"
	"testing"

	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestSplit(t *testing.T) {
	for _, c := range []struct {
		path, of znode.Path
		part     quota.Part
	}{
		{"/zookeeper/quota/a/zookeeper_limits", "/a", quota.Limit},
		{"/zookeeper/quota/a/b/zookeeper_stats", "/a/b", quota.Stats},
		{"/zookeeper/quota/zookeeper/zookeeper_stats", "/zookeeper", quota.Stats},
		{"/zookeeper/quota/zookeeper_limits", "", quota.None}, // the root has none
		{"/zookeeper/quota/a", "", quota.None},
		{"/zookeeper/quota", "", quota.None},
		{"/zookeeper/quotas/a/zookeeper_limits", "", quota.None},
		{"/a/zookeeper_limits", "", quota.None},
		{"/zookeeper/quota/", "", quota.None},
	} {
		if of, part := quota.Split(c.path); of != c.of || part != c.part {
			t.Errorf("Split(%q) = %q, %d", c.path, of, part)
		}
	}
}

func TestParseLimits(t *testing.T) {
	for text, want := range map[string]quota.Limits{
		"":                  quota.Unlimited,
		"count=4,bytes=5":   {4, 5, -1, -1},
		"count=-1,bytes=-1": quota.Unlimited,
		"bytes=5":           {-1, 5, -1, -1},
		"count=4,bytes=5=;byteHardLimit=10;countHardLimit=6": {4, 5, 6, 10},
		"count=,bytes=,other=7":                              quota.Unlimited,
	} {
		if got, err := quota.ParseLimits([]byte(text)); err != nil || got != want {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
	for _, text := range []string{"hello", "count=x", "count=1,bytes"} {
		if got, err := quota.ParseLimits([]byte(text)); !errors.Is(err, quota.ErrText) || got != quota.Unlimited {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

func TestCheck(t *testing.T) {
	full := quota.Usage{Count: 4, Bytes: 10}
	for name, c := range map[string]struct {
		limits quota.Limits
		change quota.Usage
		want   []quota.Excess
	}{
		"none":               {quota.Unlimited, quota.Usage{Count: 1, Bytes: 1}, nil},
		"as many as allowed": {quota.Limits{5, 11, 5, 11}, quota.Usage{Count: 1, Bytes: 1}, nil},
		"soft both": {quota.Limits{4, 10, -1, -1}, quota.Usage{Count: 1, Bytes: 1},
			[]quota.Excess{{Would: 5, Limit: 4}, {Bytes: true, Would: 11, Limit: 10}}},
		"hard count ends it": {quota.Limits{-1, 10, 4, -1}, quota.Usage{Count: 1, Bytes: 1}, []quota.Excess{{Hard: true, Would: 5, Limit: 4}}},
		"hard hides soft":    {quota.Limits{0, 0, 9, 99}, quota.Usage{Count: 1, Bytes: 1}, nil},
		"less is too much":   {quota.Limits{-1, -1, -1, 5}, quota.Usage{Bytes: -1}, []quota.Excess{{Bytes: true, Hard: true, Would: 9, Limit: 5}}},
		"no change":          {quota.Limits{0, 0, 0, 0}, quota.Usage{}, nil},
	} {
		if got := c.limits.Check(full, c.change); !slices.Equal(got, c.want) {
			t.Errorf("%s: %+v", name, got)
		}
	}
}

func TestText(t *testing.T) {
	if got := string(quota.Usage{Count: 3, Bytes: 12}.Text()); got != "count=3,bytes=12" {
		t.Error(got)
	}
	if got := quota.Namespace("/a/b/c"); got != "a" {
		t.Error(got)
	}
	if got := quota.Namespace("/a"); got != "a" {
		t.Error(got)
	}
}
