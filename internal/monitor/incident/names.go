package incident

import (
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// maxNames is how many servers or tables a sentence names. It only counts the rest.
const maxNames = 3

// address returns the host:port of a server that left, or the name of its znode.
func address(l *hbasemodel.Leaver) string {
	switch {
	case nameless(l):
		return "(name unknown)"
	case l.Server.Host == "":
		return l.Name
	}
	return l.Server.Address()
}

// list returns "a", "a and b", "a, b and c", or "a, b, c and 2 more".
func list(names []string) string {
	if more := len(names) - maxNames; more > 0 {
		return fmt.Sprintf("%s and %s more", strings.Join(names[:maxNames], ", "), textfmt.Number(more))
	}
	if last := len(names) - 1; last > 0 {
		return strings.Join(names[:last], ", ") + " and " + names[last]
	}
	return strings.Join(names, "")
}

// count returns "1 table" or "3 tables".
func count(n int, one, many string) string { return textfmt.Count(n, one, many) }

// stamp formats a time for the sentences of the API.
func stamp(t time.Time) string { return t.UTC().Format(time.RFC3339) }
