package census

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"

	"github.com/hquorum/hquorum/internal/hbase/watching"
)

const watchersPath = "/watchers"

// Watchers implements lookout.Census.
func (c *Census) Watchers(ctx context.Context, f watching.Filter) (rows []watching.Watch, missing []string) {
	filter, _ := json.Marshal(f) // cannot fail for this type
	answers := askAll[[]watching.Watch](ctx, c, watchersPath+"?filter="+url.QueryEscape(string(filter)))
	for _, answer := range answers {
		rows = append(rows, answer...)
	}
	return rows, silent(c, answers)
}

// serveWatchers answers another member's call of Watchers.
func (c *Census) serveWatchers(w http.ResponseWriter, r *http.Request) {
	answering(func(ctx context.Context) ([]watching.Watch, error) {
		var f watching.Filter
		if err := json.Unmarshal([]byte(r.FormValue("filter")), &f); err != nil {
			return nil, err
		}
		own, err := watching.List(ctx, c.o.Own, f)
		return own.Rows, err
	}).ServeHTTP(w, r)
}
