package record

import (
	"slices"
	"testing"
)

func TestNamesOfSource(t *testing.T) {
	for servers, want := range map[string][]string{
		"":                 nil, // the tree is moving back to a ZooKeeper
		"zk1.example:2181": {"zk1.example:2181"},
		"server.1=zk1.example:2888:3888\nserver.2=[fd00::3]:2888:3888\nweight.1=2\ngroup.1=1:2\n": {"zk1.example", "fd00::3"},
		"server.1=?": {"server.1=?"},
	} {
		if got := (CopySource{Servers: servers}).Names(); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", servers, got, want)
		}
	}
}
