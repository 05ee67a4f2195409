package sasl

import (
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

const serverJAAS = "Server {\n  " + digestModule + ` required
  user_super="the super one" // as ZooKeeper's guide has it
  user_ann="ann's \"secret\""
  user_müller="größe"
  user_鱼="水";
};
`

func TestDigest(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	dir := t.TempDir()
	p := both(t, write(t, dir, "server.jaas", serverJAAS), "", settings{"superUser": "super", "superUser.2": "nobody"})
	t.Run("ann", func(t *testing.T) {
		p.same(t, "/ann", digestClient(t, dir, "ann", `ann's "secret"`), "acls: [digest:bob:fyVmFCwVbTJYrznoSu1koqYEYF0=:31, sasl:ann:31]")
	})
	t.Run("in Latin letters", func(t *testing.T) {
		p.same(t, "/m", digestClient(t, dir, "müller", "größe"), "sasl müller")
	})
	t.Run("the super user", func(t *testing.T) {
		p.same(t, "/super", digestClient(t, dir, "super", "the super one"), "read it: 0")
	})
	for name, c := range map[string][2]string{"the wrong password": {"ann", "guess"}, "no such user": {"eve", "guess"}} {
		t.Run(name, func(t *testing.T) {
			p.same(t, "/eve", digestClient(t, dir, c[0], c[1]), "AuthFailed")
		})
	}
	peer.Logged(t, p.ours, "credentials refused", `the password of the user \"ann\" is wrong`)
	peer.Logged(t, p.ours, "credentials refused", `there is no user \"eve\"`)
}
