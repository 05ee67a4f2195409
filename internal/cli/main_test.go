package cli

import (
	"testing"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// TestMain gives the command's words also to the tests that start a lookout before a command.
func TestMain(m *testing.M) {
	textfmt.AdviseFlags()
	m.Run()
}
