package config

import (
	"strings"
	"testing"
)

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
