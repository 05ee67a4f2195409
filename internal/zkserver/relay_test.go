package zkserver

import (
	"testing"
	"testing/synctest"
	"time"
)

// Who writes for all and loses the store sends the others away before they ask: their
// clients lose nothing, neither over a connection that is there nor over a new one.
func TestWriterCutOff(t *testing.T) {
	for name, linked := range map[string]bool{"linked": true, "not yet": false} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				ann, bob := neighbours(t)
				defer ann.Close()
				defer bob.Close()
				if linked {
					mustCreate(client(t, bob.Server), "/x/1", 0)
				}
				if asked := bob.Writer().Forwarded > 0; asked != linked {
					t.Fatalf("it has asked who writes for all: %v", asked)
				}
				ann.cut.Store(true)
				time.Sleep(10 * time.Second)
				if ann.Health() == nil {
					t.Fatal("it does not know that its store is gone")
				}
				mustCreate(client(t, bob.Server), "/x/2", 0)
				if !bob.Writer().Here {
					t.Error("who wrote last does not write for all")
				}
				ann.cut.Store(false)
				time.Sleep(30 * time.Second)
				mustCreate(client(t, ann.Server), "/x/3", 0)
				if ann.Writer().Forwarded == 0 {
					t.Error("it does not ask who writes for all")
				}
			})
		})
	}
}
