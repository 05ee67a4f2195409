package config

import (
	"fmt"
	"net"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/member/peers"
)

// zk1 returns the machine zk1, which has the addresses 10.0.0.1 and 10.1.0.1.
func zk1() peers.Machine {
	names := map[string]string{
		"localhost": "::1 127.0.0.1", "zk1": "10.0.0.1", "zk2": "10.0.0.2", "zk3": "10.0.0.3",
		"all": "10.0.0.1 10.0.0.2 10.0.0.3", "twice": "10.0.0.1 10.1.0.1", "dual": "10.0.0.1 2001:db8::1",
		"debian": "127.0.1.1", "both": "127.0.1.1 10.0.0.1",
	}
	return peers.Machine{
		Hostname: "zk1",
		Owns: func(ip net.IP) bool {
			return ip.IsLoopback() || ip.String() == "10.0.0.1" ||
				ip.String() == "10.1.0.1"
		},
		Resolve: func(host string) (ips []net.IP) {
			for text := range strings.FieldsSeq(host + " " + names[host]) {
				if ip := net.ParseIP(text); ip != nil {
					ips = append(ips, ip)
				}
			}
			return ips
		},
	}
}

func TestReviewMembers(t *testing.T) {
	const list = "--secret-file s --members "
	severities := map[peers.Severity]string{peers.Doubtful: "doubt", peers.WrongList: "wrong",
		peers.NoStart: "stop"}
	for _, c := range []struct{ args, want string }{
		{"--listen :2181", ""},
		{list + "zk1,zk2,zk3", ""},
		{list + "zk1,down,later", ""},
		{list + "debian,zk2,zk3", ""},
		{list + "both,zk2,zk3", ""},
		{list + "twice", ""},
		{list + "dual", ""},
		{list + "a=127.0.0.1:1,b=127.0.0.1:2,c=localhost:3 --name a", ""},
		{list + "127.0.0.1,127.0.0.2,127.0.0.3 --listen 127.0.0.2:2181", ""},
		{list + "localhost:1,zk1:2,debian:3", ""},
		{list + "zk1:2181,zk2:2181,zk3:2181 --listen :2182", ""},
		{list + "10.0.0.1:2181,10.0.0.2:2181 --listen 10.1.0.1:2181", ""},

		{list + "zk1:2181,zk2:2181,zk3:2181", "stop --members: port 2181 is already the port for clients (--listen"},
		{list + "zk1:2181,zk2:2181 --listen 127.0.0.1:2181", "stop --members: port 2181"},
		{list + "zk1:8080,zk2:8080 --admin-listen :8080", "stop --members: port 8080"},
		{list + "zk1,zk2 --listen-peer https://10.0.0.1:2181", "stop --members: port 2181"},
		{list + "zk1,zk2:2181,zk3", "doubt --members: zk2:2181 has the port"},

		{list + "all", "wrong --members: all resolves to the addresses of several machines (10.0.0.1 10.0.0.2 " +
			"10.0.0.3)"},
		{list + "a=all:1,b=all:2,c=all:3 --name a", "wrong --members: all resolves"},
		{list + "all,down", "doubt --members: all resolves"},

		{list + "localhost,zk2,zk3", "wrong --members: localhost is a loopback address, where zk2 cannot"},
		{list + "zk1,localhost,zk3", "wrong --members: localhost is a loopback"},
		{list + "10.0.0.1,[::1],10.0.0.3", "wrong --members: ::1 is a loopback"},
		{list + "localhost,down,later", "doubt --members: localhost is a loopback"},
		{list + "zk1,debian,zk3", "doubt --members: debian resolves to the loopback address"},
		{list + "zk1,zk2,zk3 --listen-peer https://127.0.0.1:2380", "doubt --members: --listen-peer 127.0.0.1:2380"},

		{list + "zk1,zk2,10.0.0.2", "doubt --members: zk2 and 10.0.0.2 resolve to the same address"},
	} {
		o, _, err := fill(t, strings.Fields(c.args), nil, "", "")
		if err != nil {
			t.Fatalf("%s: got %v; want valid options", c.args, err)
		}
		got := ""
		for _, f := range o.ReviewMembers(zk1()) {
			got += fmt.Sprintln(severities[f.Severity], f.Message)
		}
		if !strings.HasPrefix(got, c.want) || strings.Count(got, "\n") != min(len(c.want), 1) {
			t.Errorf("%s: got %q; want %q", c.args, got, c.want)
		}
	}
}
