package migrate

import (
	"fmt"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/zk/persistence"
	"github.com/hquorum/hquorum/internal/zkclient/ensemble"
)

// known is what the operator has declared about the servers.
type known struct {
	// gone lists the servers that count as stopped if they do not answer (--stopped). logged lists those whose
	// files can be read here (--logs).
	gone, logged []ensemble.Server
	members      []persistence.Member // the directories of the servers in logged
}

// learn matches the names and directories in o to the ensemble's servers.
func learn(v ensemble.Voters, o CutoverOptions) (k known, err error) {
	for _, name := range o.Stopped {
		before := len(k.gone)
		for _, s := range v.Servers {
			if name == s.Name() || name == s.Election || strings.TrimPrefix(name, "server.") == s.ID {
				k.gone = append(k.gone, s)
			}
		}
		if len(k.gone) == before {
			return k, fmt.Errorf("--stopped %s: the ensemble has %s", name, labels(v.Servers))
		}
	}
	if k.members, err = persistence.Members(o.Logs); err != nil {
		return k, fmt.Errorf("--logs: %w", err)
	}
	for _, m := range k.members {
		i := slices.IndexFunc(v.Servers, func(s ensemble.Server) bool { return s.ID == m.ID })
		if i < 0 {
			return k, fmt.Errorf("--logs %s belongs to server.%s, which has no vote: the ensemble has %s", m.Dir, m.ID, labels(v.Servers))
		}
		k.logged = append(k.logged, v.Servers[i])
	}
	return k, nil
}

// stopped reports whether s counts as stopped if it does not answer.
func (k known) stopped(s ensemble.Server) bool {
	return slices.Contains(k.gone, s) || slices.Contains(k.logged, s)
}

// complete reports whether every majority includes a server whose log can be read. The logs then have every
// change that any majority can have acknowledged.
func (k known) complete(v ensemble.Voters) bool {
	return !v.Quorum(func(s ensemble.Server) bool { return !slices.Contains(k.logged, s) })
}

// rest returns the servers whose logs have the changes that the copy may lack. It returns nil if the logs are
// not complete: the leader has then proved the copy, and the logs may end before it.
func (k known) rest(v ensemble.Voters) []persistence.Member {
	if !k.complete(v) {
		return nil
	}
	return k.members
}

// label returns a server's name for messages.
func label(s ensemble.Server) string {
	if s.ID == "" {
		return s.Election
	}
	return fmt.Sprintf("%s (server.%s)", s.Name(), s.ID)
}

func labels(all []ensemble.Server) string {
	names := make([]string, len(all))
	for i, s := range all {
		names[i] = label(s)
	}
	return strings.Join(names, ", ")
}
