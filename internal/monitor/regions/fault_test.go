package regions

import (
	"fmt"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/catalog"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/locate"
)

// TestUnproved: who is not known is told which flags say who asks, and whom.
func TestUnproved(t *testing.T) {
	denied := &hbaserpc.RemoteError{Class: hbaserpc.AccessDenied, Trace: "Authentication is required", DoNotRetry: true}
	unreachable := fmt.Errorf("%w: rs1:16020: %w: no ticket", hbaserpc.ErrUnreachable, hbaserpc.ErrAuthentication)
	for err, want := range map[error]string{
		denied: "HBase requires Kerberos: set Authentication and Credentials",
		fmt.Errorf("%w; %w", denied, unreachable): "HBase requires Kerberos",
		unreachable: "the servers' principal and TLS in lookout.Options.RPC",
	} {
		if f := Explain(&locate.MetaError{Server: live, Err: err}); f.Kind != MetaFailed || !strings.Contains(f.Check, want) {
			t.Errorf("%v: %+v", err, f)
		}
		if f := Explain(&catalog.MasterError{Server: live, Err: err}); f.Kind != MasterFailed || !strings.Contains(f.Check, want) {
			t.Errorf("%v: %+v", err, f)
		}
	}
}
