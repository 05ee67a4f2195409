package config

import (
	"strings"
	"testing"
)

func TestRemovedOptions(t *testing.T) {
	const (
		cluster = "n1=http://10.0.0.1:2380,n2=https://10.0.0.2:2380"
		members = "n1=10.0.0.1:2380,n2=10.0.0.2:2380"
		option  = "--members '" + members + "'"
		flag    = "--initial-cluster " + cluster
	)
	for _, c := range []struct {
		args, variable, yaml string
		names, lines         string // the old options, and the new lines
	}{
		{args: flag + " --initial-cluster-state new", names: "--initial-cluster, --initial-cluster-state",
			lines: option + "|--secret-file FILE"},
		{variable: cluster, names: "HQUORUM_INITIAL_CLUSTER",
			lines: "HQUORUM_MEMBERS=" + members + "|HQUORUM_SECRET_FILE=FILE"},
		{yaml: "name: n1\ninitial-cluster: [" + cluster + "]", names: "h.yaml:2: initial-cluster",
			lines: `members: "` + members + `"|secret-file: "FILE"`},
		{args: flag + " --secret-file s", lines: option},
		{args: flag + " --peer-cert c --peer-key k --peer-cacert ca", lines: option},
		{args: flag + " --peer-cert c --peer-key k", lines: option + "|--peer-cacert FILE"},
		{yaml: "name: n1\nlisten-peer: http://10.0.0.1:2380\ndiscovery-token: t", names: "discovery-token",
			lines: `members: "n1=10.0.0.1:2380,NAME=HOST:PORT,…"|secret-file: "FILE"`},
		{args: "--members a,b --secret-file s --initial-cluster-token t", names: "--initial-cluster-token"},
		{args: flag + " --etcd-endpoints 127.0.0.1:1", names: "--initial-cluster"},
	} {
		env := map[string]string{"HQUORUM_INITIAL_CLUSTER": c.variable}
		_, _, err := fill(t, strings.Fields(c.args), env, c.yaml, "")
		if err == nil {
			t.Errorf("%+v: got no error; want one", c)
			continue
		}
		var lines []string
		for line := range strings.SplitSeq(err.Error(), "\n") {
			if text, indented := strings.CutPrefix(line, "  "); indented {
				lines = append(lines, text)
			}
		}
		if strings.Join(lines, "|") != c.lines || !strings.Contains(err.Error(), c.names) {
			t.Errorf("got %q; want it to name %q, with the lines %q", err, c.names, c.lines)
		}
	}
	if _, _, err := fill(t, nil, nil, `initial-cluster: ""`, ""); err != nil {
		t.Errorf("an empty initial-cluster: got %v; want no error", err)
	}
}
