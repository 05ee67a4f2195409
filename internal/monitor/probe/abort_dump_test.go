package probe

import (
	"errors"
	"strings"
	"testing"
)

const rule = "\n===========================================================\n"

// dumpPage returns a master's /dump with a list of aborts.
func dumpPage(list string) string {
	return "Master configuration:" + rule + "<value>secret" + strings.Repeat("x", 3*maxLineBytes) +
		"\n\nRecent regionserver aborts:" + rule + list + "\n\nLogs" + rule
}

// abortReport returns an entry of the list, as HBase 2 writes it.
func abortReport(server, reason, cause string) string {
	text := "2026-03-01T03:12:00 " + server + " reported a fatal error:\n" +
		"***** ABORTING region server " + server + ": " + reason + " *****\n"
	if cause != "" {
		text += "Cause:\n" + cause + "\n\tat org.example.Class.method(Class.java:1)\n\n"
	}
	return text
}

func TestReadDump(t *testing.T) {
	const me, earlier = "rs1,16020,2", "rs1,16020,1"
	for name, c := range map[string]struct {
		page, reason string
		complete     bool
	}{
		"no DataNode": {
			dumpPage(abortReport(me, "IOE in log roller", "org.apache.hadoop.ipc.RemoteException(java.io.IOException): "+
				"File /hbase/WALs/rs1,16020,2/rs1%2C16020%2C2.3 could only be written to 0 of the 1 nodes.")),
			"IOE in log roller; File /hbase/WALs/… could only be written to 0 of the 1 nodes", true,
		},
		"the reason repeats the cause": {
			dumpPage(abortReport(me, "com.example.Spy threw java.lang.LinkageError: no", "java.lang.LinkageError: no")),
			"com.example.Spy threw LinkageError: no", true,
		},
		"nested causes": {
			dumpPage(abortReport(me, "why", "cannot get log writer\n\tat a\nCaused by: wrapped\nCaused by: the disk is full")),
			"why; the disk is full", true,
		},
		"HBase 1": {
			dumpPage("2026-03-01T03:12:00 Region server " + me + " reported a fatal error:\n" +
				"ABORTING region server " + me + ": why\n"), "why", true,
		},
		"another's cause":    {dumpPage(abortReport(me, "why", "") + abortReport(earlier, "other", "cause")), "why", true},
		"two reports":        {dumpPage(abortReport(me, "first", "") + abortReport(me, "second", "cause")), "first", true},
		"an earlier process": {dumpPage(abortReport(earlier, "why", "")), "", true},
		"only in the log":    {dumpPage("") + abortReport(me, "why", ""), "", true},
		"cut off":            {"Recent regionserver aborts:" + rule, "", false},
		"a full list":        {dumpPage(strings.Repeat(abortReport(earlier, "why", ""), 10_000)), "", false},
		"escapes":            {dumpPage(abortReport(me, "a\x1b[2J\r\u202e`hquorum stay`", "")), "a [2J 'hquorum stay'", true},
		"a long reason": {
			dumpPage(abortReport(me, strings.Repeat("é", 1<<16), "")), strings.Repeat("é", maxTextRunes) + "…", true,
		},
	} {
		got, err := readDump(strings.NewReader(c.page), map[string]bool{me: true})
		if err != nil || got.reasons[me] != c.reason || got.complete != c.complete || len(got.reasons) > 1 {
			t.Errorf("%s: readDump = %+v, %v; want %q, complete %t", name, got, err, c.reason, c.complete)
		}
	}
}

type endless struct{}

func (endless) Read(b []byte) (int, error) { return len(b), nil }

func TestEndlessPage(t *testing.T) {
	if _, err := readDump(endless{}, nil); !errors.Is(err, errNoList) {
		t.Errorf("readDump = %v; want %v", err, errNoList)
	}
}
