package config

import (
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"

	"github.com/hquorum/hquorum/internal/base/input"
)

// saved returns text in each form in which editors save it, by the form's name.
func saved(t *testing.T, text string) map[string]string {
	t.Helper()
	forms := map[string]string{"as it is": text, "with CRLF": strings.ReplaceAll(text, "\n", "\r\n"), "with a mark": "\ufeff" + text}
	for name, order := range map[string]unicode.Endianness{"UTF-16, little": unicode.LittleEndian, "UTF-16, big": unicode.BigEndian} {
		wide, err := unicode.UTF16(order, unicode.UseBOM).NewEncoder().String(forms["with CRLF"])
		if err != nil {
			t.Fatal(err)
		}
		forms[name] = wide
	}
	return forms
}

// TestSavedFiles checks that a file means the same in every Unicode encoding.
func TestSavedFiles(t *testing.T) {
	for name, zoo := range saved(t, "tickTime=3000\n# für alle\ndataDir=/srv/Zürich\nclientPort=29120\n") {
		o, warnings, err := fill(t, nil, nil, "", zoo)
		if err != nil || len(warnings) != 0 || o.DataDir != "/srv/Zürich" || o.Listen[0] != ":29120" {
			t.Errorf("zoo.cfg %s: %q, %q, %q, %v", name, o.DataDir, o.Listen, warnings, err)
		}
	}
	for name, yaml := range saved(t, "listen: [\":1\",\n  \":2\"]\n# für alle\ndata-dir: /srv/Zürich\n") {
		o, _, err := fill(t, nil, nil, yaml, "")
		if err != nil || o.DataDir != "/srv/Zürich" || len(o.Listen) != 2 || o.Listen[1] != ":2" {
			t.Errorf("YAML %s: %q, %q, %v", name, o.DataDir, o.Listen, err)
		}
	}
}

func TestSavedEnvFile(t *testing.T) {
	dir := t.TempDir()
	s := Service{File: dir + "/none.yaml", EnvFile: dir + "/hquorum.env", Dir: dir}
	storage := func(text string) (map[string]string, error) {
		if err := os.WriteFile(s.EnvFile, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return s.Storage()
	}
	forms := saved(t, "HQUORUM_DATA_DIR=/srv/Zürich\n")
	for name, text := range forms {
		if got, err := storage(text); err != nil || got["data-dir"] != "/srv/Zürich" {
			t.Errorf("%s: Storage() = %v, %v; want /srv/Zürich", name, got, err)
		}
	}
	if got, err := storage(forms["UTF-16, big"][2:]); !errors.Is(err, input.ErrBinary) {
		t.Errorf("UTF-16 without a mark: Storage() = %v, %v; want ErrBinary", got, err)
	}
}

// TestLatin1 checks that other encodings are accepted only in comments. A file's code page is unknown, and a wrongly
// guessed directory name would lead to an empty directory.
func TestLatin1(t *testing.T) {
	o, _, err := fill(t, nil, nil, "", "  # f\xfcr alle\ndataDir=/srv/Zürich\n")
	if err != nil || o.DataDir != "/srv/Zürich" {
		t.Errorf("a comment: %q, %v", o.DataDir, err)
	}
	for name, test := range map[string]struct{ yaml, zoo, want string }{
		"zoo.cfg": {"", "tickTime=2000\ndataDir=/srv/Z\xfcrich\n", "zoo.cfg:2: dataDir: not in UTF-8"},
		"YAML":    {"listen: \":1\"\ndata-dir: /srv/Z\xfcrich\n", "", "h.yaml:2: not in UTF-8"},
	} {
		_, _, err = fill(t, nil, nil, test.yaml, test.zoo)
		if err == nil || !strings.Contains(err.Error(), test.want) || !strings.Contains(err.Error(), "save it as UTF-8") {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestUnseenCharacters checks that invisible characters do not change a key.
func TestUnseenCharacters(t *testing.T) {
	o, warnings, err := fill(t, nil, nil, "max-cnxns\u00a0: 7\n\ufeffguard:\u00a0yes\n", "clientPort\u00a0= 2182\n\ufefftickTime\u200b=3000\n")
	if err != nil || len(warnings) != 0 || o.MaxCnxns != 7 || !o.Guard || o.Listen[0] != ":2182" || o.TickTime != 3*time.Second {
		t.Errorf("%+v, %q, %v", o, warnings, err)
	}
}
