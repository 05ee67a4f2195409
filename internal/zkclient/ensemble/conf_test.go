package ensemble

import (
	"testing"
)

// A server may name itself by a wildcard address. Its real address then comes from another server, or is the
// one at which it was asked.
func TestWildcardAddressesAreResolved(t *testing.T) {
	var known serverConfig
	known.merge(serverConfig{ParseVoters("server.1=0.0.0.0:1:2\nserver.2=b:1:2"), "a"})
	if got := known.voters().String(); got != "server.1=a:1:2\nserver.2=b:1:2\n" {
		t.Errorf("from one server: %s", got)
	}
	known = serverConfig{}
	known.merge(serverConfig{ParseVoters("server.1=[::]:1:2\nserver.2=b:1:2"), "b"}) // it got this line from the leader
	if known.complete() {
		t.Error("nobody has named server.1 yet")
	}
	known.merge(serverConfig{ParseVoters("server.1=a:1:2\nserver.2=0.0.0.0:1:2"), "b"})
	if got := known.voters().String(); got != "server.1=a:1:2\nserver.2=b:1:2\n" {
		t.Errorf("from two servers: %s", got)
	}
}
