package monitor

import (
	"context"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/base/supervisor"
)

// examineTimeout is how long a caller waits for an examination that it has asked for.
const examineTimeout = 3 * time.Second

// viewParts are the supervised parts on which the view of HBase depends, with what each of them provides.
var viewParts = map[string]string{
	"model":   "its view of HBase is",
	"doctor":  "its findings are",
	"members": "its findings about the quorum are",
	"prober":  "its checks of HBase's servers are",
}

// failed says which parts have failed on which the view depends. It returns "" if all work.
func (l *Monitor) failed() string {
	var all []string
	for _, part := range l.parts.Load().States() {
		provides := viewParts[part.Name]
		if !part.Failed || provides == "" {
			continue
		}
		how := "has failed"
		if part.Hangs {
			how = "hangs"
		}
		all = append(all, "hquorum's "+part.Name+" "+how+" (see its log), so "+provides+" missing or old")
	}
	return strings.Join(all, "; ")
}

// examineNow examines every cluster for a caller that must not fail or hang with the doctor. It leaves a large
// tree to the next regular examination.
func (l *Monitor) examineNow() {
	if l.slowed() != "" {
		return
	}
	supervisor.Call(l.parts.Load().Part("doctor"), examineTimeout, func() any {
		l.whole.examine(context.Background())
		return nil
	})
}

// hasProber reports whether a part of this process calls HBase's servers.
func (l *Monitor) hasProber() bool {
	return slices.ContainsFunc(l.parts.Load().States(), func(s supervisor.State) bool { return s.Name == "prober" })
}
