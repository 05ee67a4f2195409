package dashboard

import (
	"fmt"
	"slices"
	"time"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// maxChanges is how many changes of a znode its page shows.
const maxChanges = 20

var changeWords = map[hbasemodel.ChangeKind]string{
	hbasemodel.ZnodeCreated: "Created", hbasemodel.ZnodeDeleted: "Deleted",
	hbasemodel.DataSet: "Data set", hbasemodel.ACLSet: "ACL set",
}

// Changes returns the latest changes of the open znode, the latest first. They cover at least a day, and the last
// change of its data. For a znode that does not exist, they cover the whole history.
func (v *pageView) Changes() (*apitypes.History, error) {
	l := v.board.l
	if v.readsRecent() {
		recent, end, err := v.board.recent(v.ctx)
		if err != nil {
			return nil, unanswered{err}
		}
		defer end()
		l = recent
	}
	of := sourceapi.Changed{Path: v.ZnodePath()}
	if z, err := v.read(of.Path); err == nil {
		of.Since = slices.MinFunc([]time.Time{v.now.Add(-24 * time.Hour), z.Stat.Mtime}, time.Time.Compare)
	}
	h, err := answered(l.History(v.ctx, of, maxChanges))
	if err != nil {
		return nil, err
	}
	slices.Reverse(h.Rows)
	return h, nil
}

// readsRecent reports whether the page is live, and its changes come from the history's files.
func (v *pageView) readsRecent() bool { return v.board.recent != nil && !v.board.l.IsPast() }

// changesDependency covers the znode's stat and ACL, and whether it and its ancestors may be read.
func (v *pageView) changesDependency() string {
	if !v.readsRecent() {
		return ""
	}
	state := fmt.Sprintln(v.ZnodePath(), v.now.Truncate(maxIncidentAge).Unix())
	for _, c := range crumbs(v.ZnodePath()) {
		_, err := v.read(c.Path)
		state += fmt.Sprintln(err == nil)
	}
	if z, err := v.read(v.ZnodePath()); err == nil {
		state += fmt.Sprintln(z.Stat.Mzxid, z.ACL)
	}
	return state
}

// Complete returns a link to this page with its deferred card.
func (v *pageView) Complete() string { return v.with(completeParameter, "1") }
