package migrate

import (
	"context"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
)

// monitoringWords are the four-letter words that the move tries. The others reset counters, or can stall a server.
var monitoringWords = []string{"conf", "cons", "dirs", "dump", "envi", "isro", "mntr", "ruok", "stat", "wchs"}

// checkMembers names the members that are down.
func (m *cutover) checkMembers() (events []Event) {
	const remedy = "start it first: the move fails if hquorum loses its majority"
	all := m.Members()
	for _, member := range all.Members {
		if !member.Up {
			events = append(events, warning("hquorum's member "+member.Name+" "+member.Problem, remedy))
		}
	}
	for _, member := range all.Etcd {
		if !member.Up {
			events = append(events, warning("etcd at "+member.Endpoint+" "+member.Problem, remedy))
		}
	}
	return events
}

// checkWords names the four-letter words that ZooKeeper answers, and hquorum will refuse.
func (m *cutover) checkWords(ctx context.Context) Event {
	allowed := m.Config.Whitelist
	refused := slices.DeleteFunc(slices.Clone(monitoringWords), func(word string) bool {
		return slices.Contains(allowed, word) || slices.Contains(allowed, "*") ||
			word == "isro" && m.Config.ReadOnlyMode
	})
	lost, err := ensemble.AnsweredWords(ctx, m.Client, refused)
	switch {
	case err != nil:
		return warning("cannot find out which four-letter words ZooKeeper answers: "+err.Error(),
			"make sure that --4lw-whitelist has those that your monitoring uses, such as mntr")
	case len(lost) > 0:
		return warning(
			"ZooKeeper answers "+strings.Join(lost, ", ")+", and hquorum will not: monitoring that uses them stops",
			"to keep them: hquorum join --4lw-whitelist "+strings.Join(slices.Concat(allowed, lost), ","))
	}
	return fine("hquorum answers the four-letter words that monitoring can use now")
}

// otherMonitoring names the sources of metrics that the move cannot see.
var otherMonitoring = note("JMX ends with ZooKeeper, and so do the ports of its AdminServer and its metrics",
	"point monitoring that uses them at --admin-listen, which serves /commands and /metrics")
