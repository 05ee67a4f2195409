package fault

import (
	"errors"
	"syscall"
	"testing"
)

func TestOnlyBadDataIsDamage(t *testing.T) {
	for cause, want := range map[error]bool{
		syscall.EMFILE: false, syscall.ENFILE: false, syscall.ENOMEM: false, syscall.EPERM: false,
		syscall.ENOLCK: false, syscall.ESTALE: false, errors.New("a record is damaged"): true,
	} {
		err := Crash{Reason: "open db: " + cause.Error()}.Advise("/data")
		if got := errors.As(err, new(DamageError)); got != want {
			t.Errorf("Advise after %q = %v; want damage: %t", cause, err, want)
		}
	}
}
