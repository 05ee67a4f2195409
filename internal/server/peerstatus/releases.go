package peerstatus

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/storage/notes"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/relay"
	"github.com/hquorum/hquorum/internal/zkserver/session"
	"github.com/hquorum/hquorum/shim/store"
)

// refusal says why a server of a release must not run beside this one.
func refusal(release string) string {
	return fmt.Sprintf("runs %s, which cannot run beside %s (upgrade all members to %s first, or stop all members)",
		release, version.Number, version.Oldest)
}

// TooOld says which live server runs a release that is too old for this one, or returns "". Only what that server has
// said itself counts. name and members are as in Options. meta has the keys below record.MetaPrefix.
func TooOld(ctx context.Context, meta store.Store, name string, members *relay.Members) (string, error) {
	trust := relay.Trust{Secret: func() *record.Secret { return nil }, Members: members}
	board, registrations := notes.New(withMetaPrefix{meta}), map[string][]byte{}
	if _, err := board.Load(ctx, func(kv store.KV) error {
		if id, is := strings.CutPrefix(string(kv.Key), record.ServerPrefix); is && kv.Lease != 0 {
			registrations[id] = kv.Value
		} else if secret, err := record.DecodeSecret(kv.Value); kv.Key == record.RelayKey && err == nil {
			trust.Secret = func() *record.Secret { return &secret }
		}
		return nil
	}); err != nil {
		return "", err
	}
	cards := map[string][]byte{}
	for id, registration := range registrations {
		if session.Unnumbered(registration) {
			return "another server " + refusal("1.3.0 or older"), nil
		}
		cards[id], _ = notes.Shared(topic).Get(board, id)
	}
	c := &Census{o: Options{Name: name}, others: map[string]*other{}, names: map[string]string{}}
	c.client = newClient(dialTLS(trust))
	defer c.client.CloseIdleConnections()
	c.readCards(cards)
	// Do not wait for needless answers. After a crash of all servers, their successors would not answer yet.
	maps.DeleteFunc(c.others, func(_ string, o *other) bool { return o.Version != "" && !version.TooOld(o.Version) })
	reports := askAll[report](ctx, c, reportPath)
	for _, name := range slices.Sorted(maps.Keys(reports)) {
		if release := reports[name].Version; version.TooOld(release) {
			return name + " " + refusal(release), nil
		}
	}
	return "", nil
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
