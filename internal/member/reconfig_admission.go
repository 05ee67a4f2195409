package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"

	"go.etcd.io/etcd/client/pkg/v3/types"

	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/member/transport"
)

// AdmissionPath is the endpoint at which an empty server asks to join the quorum.
const AdmissionPath = "/hquorum/admission"

// askToJoin asks the sponsor to add the server self. It returns "" on success, and otherwise the reason.
func askToJoin(ctx context.Context, peers *transport.Client, self *bootstrap.Handshake, sponsor bootstrap.Reply) string {
	query := url.Values{"url": {self.URL}, "id": {self.ID}}.Encode()
	_, err := peers.Call(ctx, http.MethodPost, "https://"+sponsor.Address+AdmissionPath+"?"+query, nil, &struct{}{})
	if err == nil {
		return ""
	}
	if !errors.As(err, new(transport.StatusError)) {
		return sponsor.Name + " " + peers.Explain(err)
	}
	return fmt.Sprintf("%s cannot admit this server yet: %v", sponsor.Name, err)
}

// ServeAdmission answers askToJoin.
func (c *Reconfig) ServeAdmission(w http.ResponseWriter, r *http.Request) {
	if r.Method != http.MethodPost || r.TLS == nil || len(r.TLS.VerifiedChains) == 0 {
		http.Error(w, "it admits only a server that has shown a member's certificate", http.StatusConflict)
		return
	}
	ctx, cancel := context.WithTimeout(r.Context(), transport.CallTimeout)
	defer cancel()
	if err := c.admit(ctx, r.FormValue("url"), r.FormValue("id")); err != nil {
		http.Error(w, err.Error(), http.StatusConflict)
		return
	}
	_, _ = w.Write([]byte("{}\n")) // the caller may have gone
}

// admit adds the empty server at peerURL as a learner, and removes any former member at that address. It is
// idempotent. The new ID keeps the server from voting again in an election in which its predecessor has voted.
func (c *Reconfig) admit(ctx context.Context, peerURL, hexID string) error {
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
	self, address := c.Greeting(), bootstrap.Address(peerURL)
	empty := c.Peers.Greet(ctx, peerURL)
	switch {
	case empty.Handshake == nil:
		return fmt.Errorf("seen from there, %s %s", address, empty.Failure)
	case empty.ID != hexID || empty.Quorum != "":
		return fmt.Errorf("another server answers at %s: check the list, and this server's --name", address)
	}
	former, refusal := bootstrap.Admit(self, empty.Handshake, c.greetUnlisted(ctx, self, empty.List),
		peers.ThisMachine().Among)
	if refusal != "" {
		return errors.New(refusal)
	}
	for _, m := range self.Members {
		switch {
		case former != nil && m.ID == former.ID:
		case m.Learner: // etcd allows one learner at a time
			return fmt.Errorf("%s is joining; if that server is gone, run `hquorum member remove %s`",
				bootstrap.Address(m.URLs[0]), cmp.Or(m.Name, m.ID))
		case m.Plain():
			return fmt.Errorf("the peer port of %s is not encrypted: start all members with --members first", m.Name)
		}
	}
	if former != nil {
		if err := c.Server.Remove(ctx, former.ID); err != nil {
			return unconfirmed(err)
		}
		what := "a member has come back without its data, and is replaced"
		if !former.At(address) {
			what = "a member does not answer, and is replaced by " + address + ", whose list leaves it out"
		}
		c.Log.Warn().Str("member", former.Name).Msg(what)
	}
	if err := c.Server.AddLearner(ctx, hexID, peerURL); err != nil {
		return unconfirmed(err)
	}
	c.Log.Info().Str("address", address).Msg("a new member joins")
	return nil
}

// greetUnlisted greets the members and the listed servers that another list leaves out.
func (c *Reconfig) greetUnlisted(ctx context.Context, self *bootstrap.Handshake, list []string) []bootstrap.Reply {
	urls := c.Own.Others()
	for _, m := range self.Members {
		urls = append(urls, m.URLs[0])
	}
	ctx, cancel := context.WithTimeout(ctx, transport.CallTimeout/2)
	defer cancel()
	return c.Peers.GreetAll(ctx, slices.DeleteFunc(urls, func(url string) bool {
		return slices.Contains(list, bootstrap.Address(url))
	}))
}

func unconfirmed(err error) error {
	return fmt.Errorf("its quorum has not confirmed the change (%w)", err)
}
