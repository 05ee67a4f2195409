package znodes

import (
	"encoding/json"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// MarshalJSON shows a peer without what may be secret: of its configuration and
// its data only the keys, and no unknown fields.
func (p Peer) MarshalJSON() ([]byte, error) {
	type shown Peer // the same, without this method
	peer := struct {
		shown
		ConfigurationKeys []string        `json:"configurationKeys,omitempty"`
		DataKeys          []payload.Bytes `json:"dataKeys,omitempty"`
	}{shown: shown(p)}
	for _, pair := range p.Configuration {
		peer.ConfigurationKeys = append(peer.ConfigurationKeys, pair.Name)
	}
	for _, pair := range p.Data {
		peer.DataKeys = append(peer.DataKeys, pair.First)
	}
	return json.Marshal(peer)
}

// MarshalJSON shows all of a value but its body: kind, name, form, framed, writer,
// length, summary, message and problem, the error's text. It shows no secrets.
func (v Value) MarshalJSON() ([]byte, error) {
	shown := struct {
		Kind    Kind            `json:"kind"`
		Name    string          `json:"name"`
		Form    payload.Form    `json:"form"`
		Framed  bool            `json:"framed"`
		Writer  string          `json:"writer,omitempty"`
		Length  int             `json:"length"`
		Summary string          `json:"summary"`
		Message payload.Message `json:"message,omitempty"`
		Problem string          `json:"problem,omitempty"`
	}{v.Kind, v.Name, v.Form, v.Framed, v.Writer, v.Length, v.Summary(), v.Message, ""}
	if v.Err != nil {
		shown.Problem = v.Err.Error()
	}
	return json.Marshal(shown)
}
