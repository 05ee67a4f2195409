package peers

import (
	"fmt"
	"net"
	"strings"
	"testing"
)

func TestParseListNamesEntriesAndRejectsBadOnes(t *testing.T) {
	for list, want := range map[string]string{
		"zk1,ZK2.example.,10.0.0.3:2381": "[{zk1 zk1 2380} {zk2 zk2.example 2380} {10.0.0.3 10.0.0.3 2381}]",
		"zk.a,zk.b, n3=[fd00::03]:1":     "[{zk.a zk.a 2380} {zk.b zk.b 2380} {n3 fd00::3 1}]",
		"h:1,h:2,::1":                    "[{h:1 h 1} {h:2 h 2} {::1 ::1 2380}]",
		"zk1,ZK1:2380":                   "zk1:2380 is listed twice",
		"a=zk1,a=zk2":                    "the name a is listed twice",
		"https://zk1:2380":               "is a URL",
		"zk1:2888:3888":                  "is not a host",
		"zk1 zk2":                        "is not a host",
		"zk1:0":                          "is not a host",
		"=zk1":                           "is not a host",
		"0.0.0.0":                        "is no address",
	} {
		r, err := ParseList(strings.Split(list, ","))
		got := fmt.Sprint([]Entry(r))
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("Parse(%q) = %s, want %s", list, got, want)
		}
	}
}

// machine returns a Machine with the address 10.0.0.2, which resolves the given names.
func machine(hostname string, names map[string]string) Machine {
	return Machine{
		Hostname: hostname,
		Owns:     func(ip net.IP) bool { return ip.IsLoopback() || ip.String() == "10.0.0.2" },
		Resolve: func(host string) []net.IP {
			for _, text := range []string{host, names[host]} {
				if ip := net.ParseIP(text); ip != nil {
					return []net.IP{ip}
				}
			}
			return nil
		},
	}
}

func TestFindPicksTheEntryOfThisMachine(t *testing.T) {
	names := map[string]string{"zk1": "10.0.0.1", "zk2": "10.0.0.2", "deb": "127.0.1.1", "db.other": "10.9.9.9"}
	for _, c := range []struct{ about, list, hostname, name, listen, want string }{
		{"by its host name", "zk1,zk3", "ZK3", "", "", "zk3 zk3:2380"},
		{"by an alias", "zk1,zk2", "node7", "", "", "zk2 zk2:2380"},
		{"by its address", "10.0.0.1,10.0.0.2", "node7", "", "", "10.0.0.2 10.0.0.2:2380"},
		{"on Debian's loopback address", "zk1,deb", "deb.example", "", "", "deb deb:2380"},
		{"a pod that DNS does not know yet", "q-0.peers,q-1.peers", "q-1", "", "", "q-1 q-1.peers:2380"},
		{"by --name", "127.0.0.1:1,b=127.0.0.1:2", "x", "b", "", "b 127.0.0.1:2"},
		{"with a --name of its own", "zk1,zk2", "x", "n2", "", "n2 zk2:2380"},
		{"by where it listens", "127.0.0.1,127.0.0.2", "x", "", "127.0.0.2:", "127.0.0.2 127.0.0.2:2380"},
		{"a namesake in another domain", "zk1,db.other", "db", "", "", "none of zk1, db is this machine"},
		{"several", "127.0.0.1:1,127.0.0.1:2", "x", "", "", "use --name to say"},
		{"several, and a wrong --name", "a=127.0.0.1:1,b=127.0.0.1:2", "x", "c", "", `no member is called "c"`},
	} {
		r, err := ParseList(strings.Split(c.list, ","))
		if err != nil {
			t.Fatal(err)
		}
		e, err := r.Find(machine(c.hostname, names), c.name, c.listen)
		got := e.Name + " " + e.Address()
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: Find = %s, want %s", c.about, got, c.want)
		}
	}
}
