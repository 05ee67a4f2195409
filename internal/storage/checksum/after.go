package checksum

import (
	"cmp"
	"context"
	"slices"

	"github.com/hquorum/hquorum/shim/store"
)

type afterKey struct{}

// After returns the context for the Commit of a transaction that builds on others whose outcome is still open. Each
// transaction must compare the head that the one before it writes, and the first must compare a stored head.
func After(ctx context.Context, earlier []store.Txn) context.Context {
	if len(earlier) == 0 {
		return ctx
	}
	return context.WithValue(ctx, afterKey{}, earlier)
}

// withEarlier adds the edits of the transactions in ctx to those of txn, and returns the head on which they all build.
// The last edit of a key wins. So the total is the same, however many of these transactions the ledger has seen.
func withEarlier(ctx context.Context, txn store.Txn, edits []edit) (all []edit, base store.Revision) {
	earlier, _ := ctx.Value(afterKey{}).([]store.Txn)
	if len(earlier) == 0 {
		return edits, baseOf(txn)
	}
	all = slices.Clone(edits)
	for _, t := range slices.Backward(earlier) {
		all = append(all, editsOf(t.Ops)...)
	}
	slices.SortStableFunc(all, func(a, b edit) int { return cmp.Compare(a.key, b.key) })
	return slices.CompactFunc(all, func(a, b edit) bool { return a.key == b.key }), baseOf(earlier[0])
}
