package session_test

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/storage/memstore"
)

func TestAbandonedResumeDoesNotTakeTheSession(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		server := newServer(t, memstore.Options{})
		a, b := start(t, "a", server.Open("", nil)), start(t, "b", server.Open("", nil))
		got, c := a.open(time.Minute)
		pass(time.Second)
		abandoned, hangUp := context.WithCancel(t.Context())
		hangUp()
		_, err := b.Resume(abandoned, got.ID, got.Password[:], got.Timeout, "")
		pass(time.Second)
		if owner := stored(t, server, got.ID).Server; err == nil || owner != "a" {
			t.Errorf("got %v, and the session is at %s; want an error, and a", err, owner)
		}
		c.check(t, nil)
		b.resume(got)
	})
}
