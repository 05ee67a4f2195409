package dashboard

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

func TestMovingInTimeKeepsThePlace(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) { q.Cluster(1, 1) }, func(r *rig) {
		r.http = Handler(r.l, Options{Remembers: true})
		r.shows("/znodes?path=/hbase/rs", `action="znodes"><span id="place" hidden><input type="hidden" name="path"`)
		r.shows("/table?name=t", `action="table"><span id="place" hidden><input type="hidden" name="name" value="t">`)
		r.shows("/timeline?from=1&to=2", `<span id="place" hidden></span>`)
		for address, want := range map[string]string{
			"/table?name=t&at=never": "table?name=t", "/incident?since=x&at=never": "incident", "/?at=never": "./",
		} {
			got := httptest.NewRecorder()
			request := httptest.NewRequest(http.MethodGet, address, nil)
			r.http.ServeHTTP(got, Refused(request, http.StatusNotFound, errors.New("no")))
			if !strings.Contains(got.Body.String(), `<a href="`+want+`">back to live`) {
				t.Errorf("%s shows\n%s\nwant a link back to %s", address, got.Body, want)
			}
		}
	})
}

func TestAFilterOutlastsItsMatches(t *testing.T) {
	staged(t, func(q *sourcetest.Quorum) {
		q.Cluster(1, 1)
		for _, name := range []string{"a1", "a2", "b", " two  spaces and one"} {
			q.Put("/app/"+name, nil, 0)
		}
	}, func(r *rig) {
		r.shows("/znodes?path=/app&q=a2", `href="znodes?in=%2Fapp&amp;path=%2Fapp%2Fa2&amp;q=a2"`)
		for _, address := range []string{"/znodes?path=/app/a1&in=/app&q=a2", "/znodes?path=/app/a1&q=a2"} {
			r.shows(address, `id="t-/app/a1"`, `id="t-/app/a2"`, `href="znodes?path=%2Fapp"`)
			r.hides(address, `id="t-/app/b"`, "filter to find")
		}
		r.shows("/znodes?path=/app/a1&in=/app", `id="t-/app/b"`, "␣two␣␣spaces and one")
		r.shows("/tables?state=DISABLED", `<option value="DISABLED" selected> DISABLED (0)`)
	})
}
