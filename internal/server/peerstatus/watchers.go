package peerstatus

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

const watchersPath = "/watchers"

// Watchers implements monitor.PeerStatus.
func (c *Collector) Watchers(ctx context.Context, f hbasemodel.WatchFilter) (rows []hbasemodel.Watch, missing []string) {
	filter, _ := json.Marshal(f) // cannot fail for this type
	answers := askAll[[]hbasemodel.Watch](ctx, c, watchersPath+"?filter="+url.QueryEscape(string(filter)))
	for _, answer := range answers {
		rows = append(rows, answer...)
	}
	return rows, silent(c, answers)
}

// serveWatchers answers another member's call of Watchers.
func (c *Collector) serveWatchers(w http.ResponseWriter, r *http.Request) {
	answering(func(ctx context.Context) ([]hbasemodel.Watch, error) {
		var f hbasemodel.WatchFilter
		if err := json.Unmarshal([]byte(r.FormValue("filter")), &f); err != nil {
			return nil, err
		}
		own, err := sourceapi.ListWatches(ctx, c.o.Own, f)
		return own.Rows, err
	}).ServeHTTP(w, r)
}
