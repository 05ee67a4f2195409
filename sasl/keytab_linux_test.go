package sasl

import (
	"os"
	"runtime"
	"strings"
	"syscall"
	"testing"
)

// TestRepairedPermissions regenerates a keytab for another user, and then lets the server read it.
func TestRepairedPermissions(t *testing.T) {
	runtime.LockOSThread() // for good, so that the thread ends with the test
	const nobody = 65534
	_ = syscall.Setfsuid(nobody) // root could read the file anyway; for other users this does nothing
	s, v := kerberosServer(t), newVisit()
	v.version, v.key = 3, passwordOf(3)
	writeKeytab(t, s.kerberos.keys.path, testService, 3, 18)
	logIn := func(mode os.FileMode) error {
		if err := os.Chmod(s.kerberos.keys.path, mode); err != nil {
			t.Fatal(err)
		}
		_, err := s.Begin().Step(v.token(t))
		return err
	}
	if err := logIn(0); err == nil || !strings.Contains(err.Error(), "permission denied") {
		t.Errorf("before the repair, got %v; want permission denied", err)
	}
	if err := logIn(0o400); err != nil {
		t.Errorf("after the repair, got %v; want a login", err)
	}
}
