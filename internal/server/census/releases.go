package census

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/shim/board"
	"github.com/hquorum/hquorum/internal/shim/record"
	"github.com/hquorum/hquorum/internal/shim/relay"
	"github.com/hquorum/hquorum/shim/store"
)

// tooOld says why a server of a release must not run beside this one, or returns "".
func tooOld(release string) string {
	if !version.TooOld(release) {
		return ""
	}
	return fmt.Sprintf("runs %s, which cannot run beside %s (upgrade all members to %s first, or stop all members)",
		release, version.Number, version.Oldest)
}

// TooOld says which servers run a release that is too old for this one, or returns "". Only a server's own answer
// counts. A server calls it under its name before it loads the tree. meta has the keys below record.MetaPrefix.
func TooOld(ctx context.Context, meta store.Store, name string, members *relay.Members) (string, error) {
	notes, secret, err := loadCards(ctx, meta)
	if err != nil {
		return "", err
	}
	trust := relay.Trust{Secret: func() *record.Secret { return secret }, Members: members}
	c := &Census{o: Options{Name: name}, others: map[string]*other{}, names: map[string]string{}}
	c.client = newClient(dialTLS(trust))
	defer c.client.CloseIdleConnections()
	c.readCards(notes)
	// A server that has just been killed still has its card, and its successor would not answer yet.
	maps.DeleteFunc(c.others, func(_ string, o *other) bool { return o.Version != "" && !version.TooOld(o.Version) })
	var found []string
	for name, r := range askAll[report](ctx, c, reportPath) {
		if problem := tooOld(r.Version); problem != "" {
			found = append(found, name+" "+problem)
		}
	}
	if len(found) == 0 {
		return "", nil
	}
	return slices.Min(found), nil
}

// loadCards returns the notes of the live servers by ID, and the secret in the store.
func loadCards(ctx context.Context, meta store.Store) (notes map[string][]byte, secret *record.Secret, err error) {
	notes = map[string][]byte{}
	all := board.New(withMetaPrefix{meta})
	_, err = all.Load(ctx, func(kv store.KV) error {
		if id, is := strings.CutPrefix(string(kv.Key), record.ServerPrefix); is {
			notes[id] = nil
		} else if kv.Key == record.RelayKey {
			if s, err := record.DecodeSecret(kv.Value); err == nil {
				secret = &s
			}
		}
		return nil
	})
	for id := range notes {
		notes[id], _ = board.Shared(topic).Get(all, id)
	}
	return notes, secret, err
}

// withMetaPrefix gives the keys that it loads their full names.
type withMetaPrefix struct{ store.Store }

// Load implements store.Store.
func (s withMetaPrefix) Load(ctx context.Context, each func(store.KV) error) (store.Revision, error) {
	return s.Store.Load(ctx, func(kv store.KV) error {
		kv.Key = record.MetaPrefix + kv.Key
		return each(kv)
	})
}
