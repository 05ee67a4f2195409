package textfmt

import (
	"errors"
	"testing"
)

func TestFlagsBecomeFieldsOutsideBackquotes(t *testing.T) {
	for text, want := range map[string]string{
		"start it or check --etcd-endpoints":           "start it or check Endpoints",
		"check --etcd-user and --etcd-password-file":   "check User and PasswordFile",
		"run `hquorum snapshot save --data-dir /a`":    "run `hquorum snapshot save --data-dir /a`",
		"start etcd with --max-txn-ops=128":            "start etcd with --max-txn-ops=128",
		"/tmp/a--name is not empty (check its --name)": "/tmp/a--name is not empty (check its Member.Name)",
	} {
		cause := errors.New(text)
		if got := FlagsAsFields(cause); got.Error() != want || !errors.Is(got, cause) {
			t.Errorf("Fields(%q) = %q; want %q, with the same cause", text, got, want)
		}
	}
}

func TestOnlyTheCommandGetsBareFlags(t *testing.T) {
	const text = "raise --etcd-quota, or run `hquorum rs --dead`"
	if got, want := ServeFlags(text), "raise `hquorum serve --etcd-quota`, or run `hquorum rs --dead`"; got != want {
		t.Errorf("in a program, Serve() = %q; want %q", got, want)
	}
	AdviseFlags()
	defer isCommand.Store(false)
	if got := ServeFlags(text); got != text {
		t.Errorf("in the command, Serve() = %q; want %q", got, text)
	}
}

func TestDashboardIsNotToldToUseAFlagThatItLacks(t *testing.T) {
	defer isCommand.Store(isCommand.Swap(true))
	for _, c := range []struct {
		dashboard bool
		want      string
	}{{true, "on its own dashboard"}, {false, "with --admin"}} {
		if AdviseDashboard(c.dashboard); AdminPort() != c.want {
			t.Errorf("in a dashboard: %t: AdminPort() = %q; want %q", c.dashboard, AdminPort(), c.want)
		}
	}
}
