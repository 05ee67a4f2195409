package peerstatus

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"net/url"
	"reflect"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/sourceapi"
)

// During a rolling upgrade, a member of release 1.8 sends a bare filter, and answers with an array.
func TestWatchersTravelInBothForms(t *testing.T) {
	rows := []hbasemodel.Watch{{Path: "/a", Session: 1, Kinds: []string{"data"}}}
	var asked sourceapi.WatchQuery
	c := &Collector{o: Options{Watchers: func(_ context.Context, q sourceapi.WatchQuery) (sourceapi.WatchPage, error) {
		asked = q
		return sourceapi.WatchPage{Rows: rows, Total: 7, Hidden: 2}, nil
	}}}
	filter := hbasemodel.WatchFilter{Path: "/a", Sessions: []hbasemodel.SessionID{1}}
	paged := sourceapi.WatchQuery{WatchFilter: filter, Limit: 3, Visitor: true}
	for _, form := range []struct {
		request any
		query   sourceapi.WatchQuery
		want    sourceapi.WatchPage
	}{
		{watchersRequest{paged, true}, paged, sourceapi.WatchPage{Rows: rows, Total: 7, Hidden: 2}},
		{filter, sourceapi.WatchQuery{WatchFilter: filter}, sourceapi.WatchPage{Rows: rows, Total: 1}},
	} {
		text, _ := json.Marshal(form.request)
		w, target := httptest.NewRecorder(), watchersPath+"?filter="+url.QueryEscape(string(text))
		c.serveWatchers(w, httptest.NewRequestWithContext(t.Context(), http.MethodGet, target, nil))
		var got watchersAnswer
		err := json.Unmarshal(w.Body.Bytes(), &got)
		if err != nil || !reflect.DeepEqual(got.page, form.want) || !reflect.DeepEqual(asked, form.query) {
			t.Errorf("%s asks for %+v, and gets %+v, %v; want %+v and %+v",
				text, asked, got.page, err, form.query, form.want)
		}
	}
}
