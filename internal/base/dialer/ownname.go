package dialer

import (
	"fmt"
	"net"
	"strings"
	"sync"
)

// watchOwnName returns a function that takes the names that do not resolve, and warns once if one is the machine's.
// Other programs may know that name from the C library's module myhostname, which a static binary lacks.
func watchOwnName(hostname string, addresses func() ([]net.Addr, error), warn func(string)) func(name string) {
	advise := sync.OnceFunc(func() {
		ip := net.IPv4(127, 0, 0, 1)
		all, _ := addresses() // an error is like having none
		for _, a := range all {
			if own, ok := a.(*net.IPNet); ok && own.IP.IsGlobalUnicast() && own.IP.To4() != nil {
				ip = own.IP
				break
			}
		}
		warn(fmt.Sprintf("this machine's own name does not resolve: add a line such as `%s %s` to /etc/hosts",
			ip, hostname))
	})
	return func(name string) {
		if strings.EqualFold(name, hostname+".") {
			advise()
		}
	}
}
