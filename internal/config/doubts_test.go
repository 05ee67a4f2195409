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

	"github.com/hquorum/hquorum/internal/base/input"
)

func TestDoubts(t *testing.T) {
	for yaml, want := range map[string]string{
		"history-size: 500":        "500 bytes",
		"4lw-whitelist: srvr mntr": `no four-letter word "srvr mntr"`,
		"keep-history: 0":          "",
		"keep-history: 30ms":       "",
		"tick-time: 2000":          "",
		"4lw-whitelist: '*'":       "",
	} {
		_, warnings, err := fill(t, nil, nil, yaml, "")
		got := fmt.Sprint(warnings, err)
		if !strings.Contains(got, want) || want == "" && (warnings != nil || err != nil) {
			t.Errorf("%s: got %s; want %q", yaml, got, want)
		}
	}
}

func TestImplausibleTimesAreRefused(t *testing.T) {
	for setting, want := range map[string]string{
		"keep-history=30": "30d", "keep-departures=604800": "604800s", "drain-timeout=30": "30s", "tick-time=2": "2s",
		"min-session-timeout=4": "4s", "max-session-timeout=40": "40s", "unreachable-timeout=10": "10s",
		"container-check-interval=60": "60s", "tls-detection-timeout=5": "5s", "throttled-op-wait-time=5": "5s",
	} {
		name, value, _ := strings.Cut(setting, "=")
		_, _, flag := fill(t, []string{"--" + setting}, nil, "", "tickTime=2000")
		_, _, variable := fill(t, nil, map[string]string{input.EnvName(name): value}, "", "")
		_, _, file := fill(t, nil, nil, name+": "+value, "")
		for origin, err := range map[string]error{"--" + name: flag, input.EnvName(name): variable, "h.yaml:1": file} {
			if got := fmt.Sprint(err); !strings.Contains(got, origin) || !strings.HasSuffix(got, "as in "+want) {
				t.Errorf("%s from %s: got %v; want a refusal that suggests %s", setting, origin, err, want)
			}
		}
	}
}

func TestZooCfgHasMilliseconds(t *testing.T) {
	o, warnings, err := fill(t, nil, nil, "", "tickTime=20\nminSessionTimeout=400")
	if err != nil || warnings != nil || o.TickTime != 20*time.Millisecond || o.MinSession() != 400*time.Millisecond {
		t.Errorf("got %v and %v, %q, %v; want 20ms and 400ms", o.TickTime, o.MinSession(), warnings, err)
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
