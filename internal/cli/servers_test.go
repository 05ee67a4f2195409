package cli

import (
	"slices"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func TestStartCodeOnlyWhereNeeded(t *testing.T) {
	rows := []payload.ServerName{named("a,1,5"), named("a,1,5"), named("b,1,5"), named("b,1,6"), named("b,2,6"), {}}
	names := newServerNames(rows, func(s payload.ServerName) payload.ServerName { return s })
	var got []string
	for _, s := range rows {
		got = append(got, names.of(s))
	}
	if want := []string{"a:1", "a:1", "b,1,5", "b,1,6", "b:2", ""}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
