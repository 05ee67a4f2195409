package monitor

import "testing"

func TestServersInDifferentDomainsDiffer(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"zk1.dc1.example.com:2181", "ZK1.dc1.example.com:2181", true},
		{"zk1.dc1.example.com:2181", "zk1:2181", true},
		{"zk1.dc1.example.com:2181", "zk1.dc2.example.com:2181", false},
		{"zk1:2181", "zk1:2182", false},
		{"zk1:2181", "zk2:2181", false},
		{"10.0.0.1:2181", "10.0.0.2:2181", false},
		{"localhost:2181", "127.0.0.1:2181", true},
		{"[::1]:2181", ":2181", true},
	} {
		if sameServer(c.a, c.b) != c.same || sameServer(c.b, c.a) != c.same {
			t.Errorf("%s and %s: got the same server: %v, want %v", c.a, c.b, !c.same, c.same)
		}
	}
}
