package znodes

import (
	"encoding/json"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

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
