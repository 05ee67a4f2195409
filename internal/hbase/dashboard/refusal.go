package dashboard

import (
	"context"
	"net/http"
)

// refusal is why a moment cannot be shown.
type refusal struct {
	status int
	why    string
	typed  string // the moment, as the user typed it
}

type refusalKey struct{}

// Refused marks a request for a moment that cannot be shown. The dashboard answers it with status, and with a page that
// gives the reason and links to other pages.
func Refused(r *http.Request, status int, why string) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), refusalKey{}, refusal{status, why, r.URL.Query().Get("at")}))
}

// refusalOf returns the refusal that Refused attached to a request, if any.
func refusalOf(r *http.Request) (refused refusal, is bool) {
	refused, is = r.Context().Value(refusalKey{}).(refusal)
	return refused, is
}
