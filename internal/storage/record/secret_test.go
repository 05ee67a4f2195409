package record_test

import (
	"testing"

	"github.com/hquorum/hquorum/internal/storage/record"
)

func TestRelaySecret(t *testing.T) {
	r := record.Secret{1, 31: 2}
	b := r.Append(nil)
	if got, err := record.DecodeSecret(b); err != nil || got != r {
		t.Errorf("got %+v, %v; want %+v", got, err, r)
	}
	if _, err := record.DecodeSecret(b[:9]); err == nil {
		t.Error("part of a secret is taken")
	}
}
