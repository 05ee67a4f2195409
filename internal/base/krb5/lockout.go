package krb5

import (
	"context"
	"crypto/sha256"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hquorum/hquorum/internal/base/input"
)

// This file keeps a process from locking its own Kerberos account. A KDC counts the logins with a wrong key, so all
// clients in the process share one record of the refused logins. A keytab with new content is tried at once. Everything
// here is safe for concurrent use.

// ErrWrongKey is in the error of a login whose key is not the KDC's.
var ErrWrongKey = errors.New("was its password or key changed since the keytab was written?")

// pauses are the times between logins with a wrong key. The first is short, because a new key may not have reached
// every KDC yet.
var pauses = []time.Duration{time.Minute, 15 * time.Minute, time.Hour}

// shortPause follows the refusals that cannot lock an account.
const shortPause = 10 * time.Second

// Account is a principal with its keytab.
type Account struct {
	keytab    string
	loginLock chan struct{} // full during a login
	last      atomic.Pointer[refusal]
}

type refusal struct {
	err       error
	content   [sha256.Size]byte // of the keytab
	wrongKeys int               // how often that content had the wrong key
	until     time.Time
}

var accounts sync.Map

// AccountOf returns the process's Account for a principal and the path of its keytab.
func AccountOf(principal, keytab string) *Account {
	stored, _ := accounts.LoadOrStore([2]string{principal, keytab},
		&Account{keytab: keytab, loginLock: make(chan struct{}, 1)})
	a, _ := stored.(*Account)
	return a
}

// Try calls login, or returns the last refusal if it is too early for that. login reports whether the KDC answered.
func (a *Account) Try(ctx context.Context, now time.Time, login func() (answered bool, err error)) error {
	select {
	case a.loginLock <- struct{}{}:
		defer func() { <-a.loginLock }()
	case <-ctx.Done():
		return ctx.Err()
	}
	r := a.current()
	if now.Before(r.until) {
		return r.err
	}
	answered, err := login()
	switch {
	case err == nil:
		a.last.Store(nil)
	case errors.Is(err, ErrWrongKey):
		a.last.Store(&refusal{err, r.content, r.wrongKeys + 1, now.Add(pauses[min(r.wrongKeys, len(pauses)-1)])})
	case answered:
		a.last.Store(&refusal{err, r.content, r.wrongKeys, now.Add(shortPause)})
	}
	return err
}

// Refusal returns why the KDC has refused the keytab as it is now, or nil. It asks nobody.
func (a *Account) Refusal(now time.Time) error {
	const grace = 2 * time.Minute // a client that still needs the login has tried again by then
	if r := a.current(); now.Before(r.until.Add(grace)) {
		return r.err
	}
	return nil
}

// current returns the refusal of the keytab's present content. Its err is nil if there is none.
func (a *Account) current() *refusal {
	text, _ := input.ReadBytes(a.keytab) // a login reports an unreadable file
	content := sha256.Sum256(text)
	if r := a.last.Load(); r != nil && r.content == content {
		return r
	}
	return &refusal{content: content}
}
