// Command hquorum is a quorum for HBase: a server of ZooKeeper's protocol on
// top of etcd. Its commands are in internal/cli.
package main

import (
	"log"
	"os"

	"github.com/hquorum/hquorum/internal/base/dialer"
	"github.com/hquorum/hquorum/internal/cli"
)

// commit is set by the linker where Go is not to ask the repository.
var commit string

func main() {
	// A server redirects this log.
	dialer.InstallResolver(func(warning string) { log.Print("hquorum: warning: ", warning) })
	os.Exit(cli.Main(commit))
}
