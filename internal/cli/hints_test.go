package cli

import (
	"io"
	"strings"
	"testing"
)

func TestMistakesGetHints(t *testing.T) {
	for line, want := range map[string]string{
		"serve --endpoints a:2379":       "unknown flag: --endpoints; did you mean --etcd-endpoints?",
		"serve --zkaddr :2181":           "did you mean --listen?",
		"serve -endpoints=a:2379":        "did you mean --etcd-endpoints?",
		"serve --datadir d":              "did you mean --data-dir?",
		"serve --dataDir=d":              "did you mean --data-dir?",
		"serve --cafile ca.pem":          "did you mean --etcd-cacert?",
		"--zkaddr :2181 --endpoints a:1": "did you mean hquorum serve --listen?",
		"status --zkaddr a:2181":         "did you mean --zk?",
		"status --json":                  "did you mean --output json?",
		"status -zk a:2181":              "did you mean --zk?",
		"zk -zk a:2181 ls /":             "did you mean --zk?",
		"member list --datadir d":        "did you mean --data-dir?",
		"zk --auth digest:a:b ls /":      "did you mean --zk-auth or --at?",
		"serve --json":                   "unknown flag: --json; see hquorum serve --help",
		"status --nothing-like-it":       "; see hquorum status --help",
		"status -x":                      "; see hquorum status --help",
		"start":                          `unknown command "start"; did you mean hquorum serve?`,
		"start --listen :2181":           "did you mean hquorum serve?",
		"stop":                           "systemctl stop hquorum",
		"member lst":                     `unknown command "lst" for "hquorum member"; did you mean list?`,
		"snapshot backup":                "; see hquorum snapshot --help",
		"status --timeout soon":          `must be a duration like "30s" or "5m"`,
	} {
		args, cmd := strings.Fields(line), Command("")
		cmd.SetArgs(args)
		cmd.SetOut(io.Discard)
		err := hintCommand(args, cmd.Execute())
		if err == nil || !strings.HasSuffix(err.Error(), want) {
			t.Errorf("hquorum %s: got %v; want an error that ends with %q", line, err, want)
		}
	}
}

func TestHintsHideNoCommand(t *testing.T) {
	for word := range foreignCommands {
		if found, _, err := Command("").Find([]string{word}); err == nil {
			t.Errorf("got the command %q for %q; want none, or its hint would replace its errors", found.Name(), word)
		}
	}
}
