package regions

import (
	"context"
	"fmt"
	"strings"
	"syscall"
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
		f := Explain(&locate.MetaError{Server: live, Err: err})
		if f.Kind != MetaFailed || !strings.Contains(f.Check, want) {
			t.Errorf("hbase:meta fails with %q: got %+v, want MetaFailed and the advice %q", err, f, want)
		}
		f = Explain(&catalog.MasterError{Server: live, Err: err})
		if f.Kind != MasterFailed || !strings.Contains(f.Check, want) {
			t.Errorf("the master fails with %q: got %+v, want MasterFailed and the advice %q", err, f, want)
		}
	}
}

func TestProblemIsASentence(t *testing.T) {
	const ofMeta = "hbase:meta cannot be read: its server rs1:16020 "
	silent := fmt.Errorf("Scan: %w", context.DeadlineExceeded)
	refused := fmt.Errorf("%w: dial tcp: %w", hbaserpc.ErrUnreachable, syscall.ECONNREFUSED)
	thrown := &locate.MetaError{Server: live, Err: &hbaserpc.RemoteError{Class: "java.io.IOException"}}
	for err, want := range map[error]string{
		&locate.MetaError{Server: live, Err: silent}:    ofMeta + "does not answer",
		&locate.MetaError{Server: live, Err: refused}:   ofMeta + "refuses connections",
		&catalog.MasterError{Server: live, Err: silent}: "the active master cannot be asked: rs1:16020 does not answer",
		silent: "the look-up took too long",
		thrown: thrown.Error(), // HBase's own words must stay
	} {
		if got := Explain(err).Problem; got != want {
			t.Errorf("Explain(%q).Problem = %q; want %q", err, got, want)
		}
	}
}
