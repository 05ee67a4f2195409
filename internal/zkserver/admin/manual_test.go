package admin

import (
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/reference"
)

func TestManualListsCommandsAndWords(t *testing.T) {
	names := NewWords(nil, nil).All()
	for _, c := range commands {
		names = append(names, c.names[0])
	}
	reference.Mentions(t, "../../../docs/http.md", names...)
}
