package config

import (
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/zkserver/admin"
)

// checkUnits refuses a time that is implausible without a unit, and warns of such a size. It leaves alone the values of
// a zoo.cfg, which has no units.
func checkUnits(set *pflag.FlagSet, origins map[string]string, zoo *zooCfg) (warnings []string, err error) {
	set.VisitAll(func(f *pflag.Flag) {
		doubt, origin := missingUnit(f), origins[f.Name]
		switch {
		case doubt == "", slices.ContainsFunc(zoo.settings, func(s setting) bool { return s.origin == origin }):
		case f.Value.Type() == "duration":
			err = errors.Join(err, fmt.Errorf("%s: %s", origin, doubt))
		default:
			warnings = append(warnings, origin+": "+doubt)
		}
	})
	return warnings, err
}

// doubts returns a warning for each item of a list that is valid, but probably not what was meant.
func doubts(set *pflag.FlagSet, origins map[string]string) (warnings []string) {
	items := func(name string) []string { return set.Lookup(name).Value.(*list).GetSlice() }
	words := admin.NewWords(nil, nil).All()
	for _, word := range items("4lw-whitelist") {
		if word != "*" && !slices.Contains(words, word) {
			warnings = append(warnings, fmt.Sprintf("%s: hquorum has no four-letter word %q: choose from %s",
				origins["4lw-whitelist"], word, strings.Join(words, ",")))
		}
	}
	return append(warnings, doctor.SilenceWarnings(items("silence"))...)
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
	if f.Value.Type() != "duration" {
		return fmt.Sprintf("%d has no unit, so it means %[1]d bytes: add a unit, as in %[1]dMiB", n)
	}
	unit := "s"
	if strings.HasSuffix(f.DefValue, "d") && n < 1000 { // a larger number is more likely to be seconds
		unit = "d"
	}
	return fmt.Sprintf("%d has no unit, and is implausible as milliseconds: add a unit, as in %[1]d%s", n, unit)
}
