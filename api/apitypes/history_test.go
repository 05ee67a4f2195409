package apitypes

import (
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
)

func TestNobodyDeletesTheZnodeOfASessionThatEnds(t *testing.T) {
	for _, c := range []struct {
		cause       hbasemodel.Cause
		server      string
		by, meaning string
	}{
		{hbasemodel.CauseExpired, "a,1,2", "", "its session ended: a,1,2 (crashed)"},
		{hbasemodel.CauseClosed, "a,1,2", "", "its session ended: a,1,2 (exited)"},
		{hbasemodel.CauseClosed, "", "", "its session ended: 0x7 (exited)"},
		{hbasemodel.CauseWithdrawn, "a,1,2", "a,1,2", "was: a,1,2 up (exited)"},
		{hbasemodel.CauseDeleted, "", "0x7", "was: a,1,2 up (znode deleted)"},
	} {
		change := &Change{
			Kind: hbasemodel.ZnodeDeleted, Path: "/hbase/rs/a,1,2", Session: 7, Server: c.server, Summary: "a,1,2 up",
			Cause: c.cause, Crashed: c.cause == hbasemodel.CauseExpired,
		}
		if by, meaning := change.By(), change.Meaning(); by != c.by || meaning != c.meaning {
			t.Errorf("%s: got By() = %q, Meaning() = %q; want %q, %q", c.cause, by, meaning, c.by, c.meaning)
		}
	}
}
