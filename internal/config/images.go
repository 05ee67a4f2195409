package config

import (
	"fmt"
	"net"
	"regexp"
	"strings"

	"github.com/hquorum/hquorum/internal/etcd/datadir"
)

// imageServer matches host:port:port in the lists of servers that ZooKeeper's container images take.
var imageServer = regexp.MustCompile(`(\[[^]]+]|[\w.-]+):\d+:\d+`)

// CheckImage looks for the variables with which ZooKeeper's images form an ensemble. If this server would run alone
// instead, it returns an error, or only a warning if the server already has data.
func (o *Options) CheckImage(getenv func(string) (string, bool)) (warnings []string, err error) {
	for _, variable := range []string{"ZOO_SERVERS", "ZOOKEEPER_SERVERS"} {
		value, _ := getenv(variable)
		var hosts []string
		for _, match := range imageServer.FindAllStringSubmatch(value, -1) {
			if net.ParseIP(hostOf(match[1])).IsUnspecified() {
				match[1] = "NAME-OF-THIS-CONTAINER"
			}
			hosts = append(hosts, match[1])
		}
		if len(hosts) < 2 || !o.Alone() {
			continue
		}
		problem := fmt.Errorf("%s names %d servers, but hquorum does not use it, "+
			"so each of them is a separate quorum: "+
			"set HQUORUM_MEMBERS=%s and HQUORUM_SECRET_FILE=/run/secrets/hquorum on all, and mount the same file "+
			"from `hquorum secret FILE` there; for a single server, remove %[1]s",
			variable, len(hosts), strings.Join(hosts, ","))
		if !(datadir.Dir{Path: o.DataDir}).HasEtcd() {
			return nil, problem
		}
		warnings = append(warnings, problem.Error())
	}
	return warnings, nil
}
