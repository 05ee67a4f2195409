package config

import (
	"strings"
	"testing"
)

func TestYAMLErrorsNameTheLine(t *testing.T) {
	const before, after = "listen: ':2181'\nlog-format: json\n\n# a comment\n", "\nguard: true\n"
	for _, c := range []struct{ yaml, want string }{
		{before + " members: [a, b]\n secret-file: /s\n", ":5: members: this line is indented"},
		{before + "\tname: a" + after, ":5: name: this line is indented"},
		{"# a comment\n name: a" + after, ":2: name: this line is indented"},
		{"name: 'a'\n data-dir: /d" + after, ":2: data-dir: this line is indented"},
		{"name:\n\n data-dir: /d" + after, ":3: data-dir: this line is indented"},
		{"---\nname: a\r\n data-dir: /d\r\n", ":3: data-dir: this line is indented"},
		{before + "etcd-password:hunter2" + after, ":5: etcd-password: this is not valid YAML: write `name: value`"},
		{before + "etcd-password=hunter2" + after, ":5: this is not valid YAML: write `name: value`"},
		{"name:a" + after, ":1: name: this is not valid YAML: write `name: value`"},
		{before + "for three servers" + after, ":5: this is not valid YAML: write `name: value`"},
		{before + `etcd-password: "hunter2` + after + `name: "a"`,
			":5: etcd-password: this is not valid YAML: the closing"},
		{before + "members: [a, b" + after, ":5: members: this is not valid YAML: the list needs"},
		{before + "members:\n  - a\n - b" + after, ":7: this is not valid YAML: the items of a list"},
		{before + "members:\n\t- a" + after, ":6: this is not valid YAML: indent with blanks"},
		{before + "members:\n  - a\n  - [::1]:2380" + after,
			":7: this is not valid YAML: a value that begins with a sign"},
		{before + "etcd-password: a: hunter2" + after, ":5: etcd-password: this is not valid YAML: a value"},
		{before + "etcd-password: *hunter2" + after, ":5: etcd-password: this is not valid YAML: a value"},
	} {
		_, _, err := fill(t, nil, nil, c.yaml, "")
		if err == nil || !strings.Contains(err.Error(), "h.yaml"+c.want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%q: got %v; want h.yaml%s, without a password", c.yaml, err, c.want)
		}
	}
}
