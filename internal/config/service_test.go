package config

import (
	"os"
	"strings"
	"testing"
)

func TestBesideTheService(t *testing.T) {
	for name, c := range map[string]struct {
		file, env, args       string
		neverStarted, refused bool
	}{
		"a bare serve":            {file: "log-format: json", refused: true},
		"with a louder log":       {file: "members: [a, b, c]", args: "--log-level=debug", refused: true},
		"beside an external etcd": {file: "etcd-endpoints: [a:2379]", args: "--listen=127.0.0.1:2181", refused: true},
		"on its second port":      {file: `listen: [":1", ":2"]`, args: "--listen=:2", refused: true},
		"on its TLS port":         {file: `listen-tls: ":2281"`, args: "--listen=:2281", refused: true},
		"on a variable's port":    {file: "listen: :1", env: `HQUORUM_LISTEN=":2181"`, refused: true},
		"on another port":         {file: "log-format: json", args: "--listen=:12181"},
		"the service has another": {file: "listen: :2182"},
		"with a directory":        {file: "log-format: json", args: "--data-dir=here"},
		"on an external etcd":     {file: "log-format: json", args: "--etcd-endpoints=a:2379"},
		"as a copy of ZooKeeper":  {file: "log-format: json", args: "--join=a:2181"},
		"it has never started":    {file: "log-format: json", neverStarted: true},
		"only its data is left":   {},
	} {
		dir := t.TempDir()
		s := Service{File: dir + "/hquorum.yaml", EnvFile: dir + "/hquorum.env", Dir: dir, User: "hquorum"}
		if c.neverStarted {
			s.Dir += "/state"
		}
		for path, text := range map[string]string{s.File: c.file, s.EnvFile: c.env} {
			if text != "" {
				if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
			}
		}
		o, _, err := fill(t, strings.Fields(c.args), nil, "", "")
		if err != nil {
			t.Fatalf("%s: got %v; want valid options", name, err)
		}
		if err := s.CheckBeside(o); (err != nil) != c.refused {
			t.Errorf("%s: got %v; want a refusal: %v", name, err, c.refused)
		}
	}
}
