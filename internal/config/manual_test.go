package config

import (
	"maps"
	"slices"
	"testing"

	manual "github.com/hquorum/hquorum/internal/testkit/reference"
)

// The keys that stand for one option are generated with the flags, by a test of package cli.
func TestManualListsOtherZooKeys(t *testing.T) {
	manual.Mentions(t, "../../docs/settings.md", slices.Concat(zooCombinedKeys, zooNoOpKeys,
		slices.Sorted(maps.Keys(zooUnsupportedKeys)), slices.Sorted(maps.Keys(zooRefusedKeys)))...)
}
