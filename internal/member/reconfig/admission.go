package reconfig

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/member/founding"
	"github.com/hquorum/hquorum/internal/member/peerclient"
)

// AdmissionPath is the endpoint at which an empty server with a member list asks to join the quorum.
const AdmissionPath = "/hquorum/admission"

// Ask asks the sponsor to add the server self. It returns "" on success, and otherwise the reason.
func Ask(ctx context.Context, peers *peerclient.Client, self *founding.Greeting, sponsor founding.Reply) string {
	query := url.Values{"url": {self.URL}, "id": {self.ID}}.Encode()
	_, err := peers.Call(ctx, http.MethodPost, "https://"+sponsor.Address+AdmissionPath+"?"+query, nil, &struct{}{})
	if err == nil {
		return ""
	}
	if !errors.As(err, new(peerclient.StatusError)) {
		return sponsor.Name + " " + peers.Explain(err)
	}
	return fmt.Sprintf("%s cannot admit this server yet: %v", sponsor.Name, err)
}

// ServeAdmission answers Ask.
func (c *Changes) ServeAdmission(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		http.Error(w, "its peer port does not authenticate callers: start it with --members, too", http.StatusConflict)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), peerclient.Timeout)
	defer cancel()
	if err := c.admit(ctx, r.FormValue("url"), r.FormValue("id")); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	_, _ = w.Write([]byte("{}\n")) // the caller may have gone
}

// admit adds the empty server at peerURL as a learner, and removes any former member at that address. It is
// idempotent. The new ID keeps the server from voting again in an election in which its predecessor has voted.
func (c *Changes) admit(ctx context.Context, peerURL, hexID string) error {
	_, err := types.IDFromString(hexID)
	if _, urlErr := types.NewURLs([]string{peerURL}); err != nil || urlErr != nil {
		return errors.New("the request names no peer URL and ID")
	}
	c.admitting.Lock()
	defer c.admitting.Unlock()
	if c.Server.Member(hexID) != nil {
		return nil
	}
	// Read the members before greeting the server, so that only a member that predates the server can be removed.
	members, address := c.Server.Members(), founding.Address(peerURL)
	for _, m := range members {
		switch {
		case m.At(address):
		case m.Learner: // etcd allows one learner at a time
			return fmt.Errorf("%s is joining; if that server is gone, run `hquorum member remove %s`",
				founding.Address(m.URLs[0]), cmp.Or(m.Name, m.ID))
		case m.Plain():
			return fmt.Errorf("the peer port of %s is not encrypted: start all members with --members first", m.Name)
		}
	}
	switch r := c.Peers.Greet(ctx, peerURL); {
	case r.Greeting == nil:
		return fmt.Errorf("seen from there, %s %s", address, r.Failure)
	case r.ID != hexID || r.Quorum != "":
		return fmt.Errorf("another server answers at %s: check the list, and this server's --name", address)
	}
	if i := slices.IndexFunc(members, func(m founding.Member) bool { return m.At(address) }); i >= 0 {
		if err := c.Server.Remove(ctx, members[i].ID); err != nil {
			return unconfirmed(err)
		}
		c.Log.Warn().Str("member", members[i].Name).Msg("a member has come back without its data, and is replaced")
	}
	if err := c.Server.AddLearner(ctx, hexID, peerURL); err != nil {
		return unconfirmed(err)
	}
	c.Log.Info().Str("address", address).Msg("a new member joins")
	return nil
}

func unconfirmed(err error) error {
	return fmt.Errorf("its quorum has not confirmed the change (%w)", err)
}
