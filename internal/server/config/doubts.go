package config

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/hbase/silence"
	"github.com/hquorum/hquorum/internal/shim/admin"
)

// longRetention takes the place of an implausible time after which data is deleted. The limits on size still apply.
const longRetention = "3650d"

// settleDoubts returns a warning for each value that is valid, but probably not what was meant. It replaces those that
// would delete data.
func settleDoubts(set *pflag.FlagSet, origins map[string]string) (warnings []string) {
	set.VisitAll(func(f *pflag.Flag) {
		doubt := missingUnit(f)
		if doubt != "" && f.Annotations[retentionTrait] != nil {
			doubt += "; until then, nothing is deleted because of its age"
			_ = f.Value.Set(longRetention) // it is valid
		}
		if doubt != "" {
			warnings = append(warnings, origins[f.Name]+": "+doubt)
		}
	})
	items := func(name string) []string { return set.Lookup(name).Value.(*list).GetSlice() }
	words := admin.NewWords(nil, nil).All()
	for _, word := range items("4lw-whitelist") {
		if word != "*" && !slices.Contains(words, word) {
			warnings = append(warnings, fmt.Sprintf("%s: hquorum has no four-letter word %q: choose from %s",
				origins["4lw-whitelist"], word, strings.Join(words, ",")))
		}
	}
	return append(warnings, silence.Warnings(items("silence"))...)
}

// missingUnit says that an option's number is implausible without a unit, or returns "".
func missingUnit(f *pflag.Flag) string {
	if f.Annotations[bareTrait] == nil {
		return ""
	}
	least, _ := strconv.ParseInt(f.Annotations[bareTrait][0], 10, 64) // bareFrom has written it
	n, err := strconv.ParseInt(bare(f.Value.(interface{ text() string }).text()), 10, 64)
	if err != nil || n <= 0 || n >= least {
		return ""
	}
	unit, example := "bytes", "MiB"
	switch {
	case f.Annotations[retentionTrait] != nil:
		unit, example = "milliseconds", "d"
	case f.Value.Type() == "duration":
		unit, example = "milliseconds", "s"
	}
	return fmt.Sprintf("%d has no unit, so it means %[1]d %s: add a unit, as in %[1]d%[3]s", n, unit, example)
}
