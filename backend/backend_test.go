package backend_test

import (
	"errors"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/backend"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
)

func TestEmbeddedServesAndLocksItsDirectory(t *testing.T) {
	c := backend.EmbeddedConfig{Dir: t.TempDir(), UnsafeNoSync: true}
	db, err := backend.Embedded(t.Context(), c)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := db.Client.Put(t.Context(), "key", "value"); err != nil {
		t.Errorf("Put = %v; want no error", err)
	}
	if second, err := backend.Embedded(t.Context(), c); second != nil || !errors.Is(err, backend.ErrInUse) {
		t.Errorf("a second Embedded = %v, %v; want ErrInUse", second, err)
	}
	if err := db.Close(); err != nil {
		t.Errorf("Close = %v; want no error", err)
	}
	<-db.Done()
}

func TestOpenRefuses(t *testing.T) {
	member := backend.Member{List: []string{porttest.Address(t)}} // it lacks a secret
	nobody := backend.ExternalConfig{Endpoints: member.List, DialTimeout: time.Second / 10}
	for want, o := range map[error]backend.Options{
		backend.ErrDir:         {Embedded: backend.EmbeddedConfig{Dir: t.TempDir(), RequireData: true}},
		backend.ErrCluster:     {Embedded: backend.EmbeddedConfig{Dir: t.TempDir(), Member: member}},
		backend.ErrUnreachable: {External: nobody},
	} {
		if _, err := backend.Open(t.Context(), o); !errors.Is(err, want) || strings.Contains(err.Error(), " --") {
			t.Errorf("Open(%+v) = %v; want %v, without a flag", o, err, want)
		}
	}
}
