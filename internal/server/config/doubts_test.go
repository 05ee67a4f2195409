package config

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"
)

func TestDoubts(t *testing.T) {
	for yaml, want := range map[string]string{
		"keep-history: 30":          "30 milliseconds: add a unit, as in 30d",
		"keep-departures: '604800'": "nothing is deleted",
		"drain-timeout: 30":         "as in 30s",
		"tick-time: 2":              "as in 2s",
		"max-session-timeout: 90":   "minimum of 4s; 90 has no unit",
		"history-size: 500":         "500 bytes",
		"4lw-whitelist: srvr mntr":  `no four-letter word "srvr mntr"`,
		"keep-history: 0":           "",
		"keep-history: 30ms":        "",
		"tick-time: 2000":           "",
		"4lw-whitelist: '*'":        "",
	} {
		_, warnings, err := fill(t, nil, nil, yaml, "")
		got := fmt.Sprint(warnings, err)
		if !strings.Contains(got, want) || want == "" && (warnings != nil || err != nil) {
			t.Errorf("%s: got %s; want %q", yaml, got, want)
		}
	}
}

func TestMissingUnitDeletesNothing(t *testing.T) {
	const day = 24 * time.Hour
	for text, want := range map[string]time.Duration{"30": 3650 * day, "30d": 30 * day, "86400000": day, "0": 0} {
		env := map[string]string{"HQUORUM_KEEP_DEPARTURES": text}
		o, _, err := fill(t, []string{"--keep-history", text}, env, "", "")
		if err != nil || o.History.Age != want || o.KeepDepartures != want {
			t.Errorf("%s: got %v and %v, %v; want %v", text, o.History.Age, o.KeepDepartures, err, want)
		}
	}
}

func TestQuotedLists(t *testing.T) {
	for text, want := range map[string]string{
		`"/a,/b"`: "/a /b", `'/a, /b'`: "/a /b", `"/a", "/b"`: "/a /b", `'/a','/b'`: "/a /b", `"/a,b"`: "/a,b",
	} {
		o, _, err := fill(t, nil, map[string]string{"HQUORUM_ZNODE_PARENT": text}, "", "")
		if err != nil || !slices.Equal(o.ZnodeParents, strings.Fields(want)) {
			t.Errorf("%s: got %q, %v; want %s", text, o.ZnodeParents, err, want)
		}
	}
}

func TestPasswordsAreSecretAndNotShared(t *testing.T) {
	for _, f := range declarations() {
		secret, shared := f.Annotations[secretTrait] != nil, f.Annotations[sharedTrait] != nil
		if secret && shared || !secret && strings.HasSuffix(f.Name, "password") {
			t.Errorf("--%s has the traits %v; want it secret, and not shared", f.Name, f.Annotations)
		}
	}
}

func TestImageVariables(t *testing.T) {
	for servers, want := range map[string]string{
		"server.1=zk1:2888:3888;2181 server.2=zk2:2888:3888;0.0.0.0:2181": "MEMBERS=zk1,zk2 ",
		"0.0.0.0:2888:3888,zk2:2888:3888":                                 "MEMBERS=NAME-OF-THIS-CONTAINER,zk2 ",
		"server.1=zk1:2888:3888;2181":                                     "<nil>",
	} {
		getenv := func(name string) (string, bool) { return map[string]string{"ZOO_SERVERS": servers}[name], true }
		o := &Options{DataDir: t.TempDir()}
		_, refused := o.CheckImage(getenv)
		if !strings.Contains(fmt.Sprint(refused), want) {
			t.Errorf("%s: got %v; want %q", servers, refused, want)
		}
		wal := filepath.Join(o.DataDir, "etcd", "member", "wal")
		err := errors.Join(os.MkdirAll(wal, 0o700), os.WriteFile(filepath.Join(wal, "0-0.wal"), nil, 0o600))
		if err != nil {
			t.Fatal(err)
		}
		warnings, err := o.CheckImage(getenv)
		if err != nil || (warnings == nil) != (refused == nil) {
			t.Errorf("%s, with data: got %q, %v; want a warning in place of %v", servers, warnings, err, refused)
		}
		o.Member.List = []string{"zk1", "zk2"}
		warnings, err = o.CheckImage(getenv)
		if err != nil || warnings != nil {
			t.Errorf("%s, with members: got %q, %v; want nothing", servers, warnings, err)
		}
	}
}
