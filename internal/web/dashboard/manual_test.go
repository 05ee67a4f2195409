package dashboard

import (
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/reference"
)

func TestManualListsPages(t *testing.T) {
	for _, p := range pages {
		reference.Mentions(t, "../../../docs/http.md", "/"+p.path)
	}
}
