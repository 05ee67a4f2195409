package cli

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// checkManualPage checks that a page of the manual has the wanted text, or writes it with -update.
func checkManualPage(t *testing.T, page, want string) {
	t.Helper()
	if *update {
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
	}
	got, err := os.ReadFile(page)
	if err != nil || string(got) != want {
		t.Errorf("got an outdated %s (%v); want what go test ./internal/cli -run Manual -update writes", page, err)
	}
}

const rulesIntroduction = `# The doctor's rules

<!-- Generated from internal/monitor/doctor: go test ./internal/cli -run Manual -update -->

Each finding of [the doctor](doctor.md) has the ID of one of these rules. Its advice is often more
specific than the advice here. A finding with the severity info is called a notice, and does not
change the verdict. The paths assume that HBase's parent znode is /hbase.

`

// ruleFamilies has the heading for each first letter of the rules' IDs.
var ruleFamilies = map[byte]string{
	'M': "Masters", 'R': "Region servers", 'A': "Regions and procedures", 'C': "Calls to servers",
	'T': "The cluster and its tables", 'D': "Draining", 'S': "WAL splits and snapshots", 'P': "Replication",
	'B': "Limits", 'L': "Locks and switches", 'Z': "Clients and access", 'Q': "The quorum",
}

func TestManualListsRules(t *testing.T) {
	var index, body strings.Builder
	var current string
	for _, r := range doctor.AllRules() {
		family := ruleFamilies[r.ID[0]]
		if family == "" || r.When == "" {
			t.Errorf("%s: got the family %q and When %q; want both", r.ID, family, r.When)
		}
		if family != current {
			current = family
			anchor := strings.ReplaceAll(strings.ToLower(family), " ", "-")
			fmt.Fprintf(&index, "- %c: [%s](#%s)\n", r.ID[0], family, anchor)
			fmt.Fprintf(&body, "\n## %s\n", family)
		}
		fmt.Fprintf(&body, "\n### %s %s\n\n", r.ID, r.Name)
		severity := string(r.Severity)
		if doctor.CanCauseOutage(r.ID) {
			severity += "; can cause an outage"
		}
		for _, item := range []string{
			"**Severity:** " + severity, "**When:** " + r.When, "**Meaning:** " + r.Explanation,
			"**What to do:** " + strings.ReplaceAll(r.Advice, "$PARENT", "/hbase"),
		} {
			fmt.Fprintf(&body, "- %s\n", strings.Join(wrap(item, maxSentenceWidth-2), "\n  "))
		}
	}
	checkManualPage(t, "../../docs/rules.md", rulesIntroduction+index.String()+body.String())
}
