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

	"golang.org/x/text/encoding/unicode"

	"github.com/hquorum/hquorum/internal/base/input"
)

func TestSuspiciousValuesCauseWarnings(t *testing.T) {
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

// encodings returns text in each form in which editors save it, by the form's name.
func encodings(t *testing.T, text string) map[string]string {
	t.Helper()
	forms := map[string]string{"as it is": text, "with CRLF": strings.ReplaceAll(text, "\n", "\r\n"),
		"with a mark": "\ufeff" + text}
	for name, order := range map[string]unicode.Endianness{"UTF-16, little": unicode.LittleEndian,
		"UTF-16, big": unicode.BigEndian} {
		wide, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(forms["with CRLF"])
		if err != nil {
			t.Fatal(err)
		}
		forms[name] = wide
	}
	return forms
}

func TestFilesMeanTheSameInAnyUnicodeEncoding(t *testing.T) {
	for name, zoo := range encodings(t, "tickTime=3000\n# für alle\ndataDir=/srv/Zürich\nclientPort=29120\n") {
		o, warnings, err := fill(t, nil, nil, "", zoo)
		if err != nil || len(warnings) != 0 || o.DataDir != "/srv/Zürich" || o.Listen[0] != ":29120" {
			t.Errorf("zoo.cfg %s: %q, %q, %q, %v", name, o.DataDir, o.Listen, warnings, err)
		}
	}
	for name, yaml := range encodings(t, "listen: [\":1\",\n  \":2\"]\n# für alle\ndata-dir: /srv/Zürich\n") {
		o, _, err := fill(t, nil, nil, yaml, "")
		if err != nil || o.DataDir != "/srv/Zürich" || len(o.Listen) != 2 || o.Listen[1] != ":2" {
			t.Errorf("YAML %s: %q, %q, %v", name, o.DataDir, o.Listen, err)
		}
	}
}

func TestEnvFileIsReadInAnyUnicodeEncoding(t *testing.T) {
	dir := t.TempDir()
	s := Service{File: dir + "/none.yaml", EnvFile: dir + "/hquorum.env", Dir: dir}
	storage := func(text string) (map[string]string, error) {
		if err := os.WriteFile(s.EnvFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return s.Storage()
	}
	forms := encodings(t, "HQUORUM_DATA_DIR=/srv/Zürich\n")
	for name, text := range forms {
		if got, err := storage(text); err != nil || got["data-dir"] != "/srv/Zürich" {
			t.Errorf("%s: Storage() = %v, %v; want /srv/Zürich", name, got, err)
		}
	}
	if got, err := storage(forms["UTF-16, big"][2:]); !errors.Is(err, input.ErrBinary) {
		t.Errorf("UTF-16 without a mark: Storage() = %v, %v; want ErrBinary", got, err)
	}
}

// TestLatin1IsAcceptedOnlyInComments checks that other encodings are accepted only in comments. A file's code page is
// unknown, and a wrongly guessed directory name would lead to an empty directory.
func TestLatin1IsAcceptedOnlyInComments(t *testing.T) {
	o, _, err := fill(t, nil, nil, "", "  # f\xfcr alle\ndataDir=/srv/Zürich\n")
	if err != nil || o.DataDir != "/srv/Zürich" {
		t.Errorf("a comment: %q, %v", o.DataDir, err)
	}
	for name, test := range map[string]struct{ yaml, zoo, want string }{
		"zoo.cfg": {"", "tickTime=2000\ndataDir=/srv/Z\xfcrich\n", "zoo.cfg:2: dataDir: not in UTF-8"},
		"YAML":    {"listen: \":1\"\ndata-dir: /srv/Z\xfcrich\n", "", "h.yaml:2: not in UTF-8"},
	} {
		_, _, err = fill(t, nil, nil, test.yaml, test.zoo)
		if err == nil || !strings.Contains(err.Error(), test.want) ||
			!strings.Contains(err.Error(), "save it as UTF-8") {
			t.Errorf("%s: got %v; want %q and advice", name, err, test.want)
		}
	}
}

func TestInvisibleCharactersAreIgnored(t *testing.T) {
	o, warnings, err := fill(t, nil, nil, "max-cnxns\u00a0: 7\n\ufeffguard:\u00a0yes\n",
		"clientPort\u00a0= 2182\n\ufefftickTime\u200b=3000\n")
	if err != nil || len(warnings) != 0 || o.MaxCnxns != 7 || !o.Guard || o.Listen[0] != ":2182" ||
		o.TickTime != 3*time.Second {
		t.Errorf("got %+v, %q, %v; want all four settings, without a warning", o, warnings, err)
	}
}

func TestYAMLErrorsHideThePassword(t *testing.T) {
	const before, after = "listen: ':2181'\nlog-format: json\n\n# a comment\n", "\nguard: true\n"
	for _, c := range []struct{ yaml, want string }{
		{before + "etcd-password:hunter2" + after, ": yaml: line 5: could not find expected ':'"},
		{before + "etcd-password=hunter2" + after, ": yaml: line 5: could not find expected ':'"},
		{before + `etcd-password: "hunter2` + after, ": yaml: line 5: found unexpected end of stream"},
		{before + "etcd-password: a: hunter2" + after, ": yaml: line 5: mapping values are not allowed"},
		{before + "etcd-password: *hunter2" + after, ": yaml: unknown anchor (quote a value that begins with *)"},
		{"name:\n\n etcd-password: hunter2" + after, ":1: name takes a plain value or a list"},
	} {
		_, _, err := fill(t, nil, nil, c.yaml, "")
		if err == nil || !strings.Contains(err.Error(), "h.yaml"+c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v; want h.yaml%s, without a password", c.yaml, err, c.want)
		}
	}
}
