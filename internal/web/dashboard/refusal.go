package dashboard

import (
	"context"
	"html/template"
	"net/http"
	"time"
)

// refusal is why a moment cannot be shown.
type refusal struct {
	status int
	why    error
	typed  string // the moment, as the user typed it
}

type refusalKey struct{}

// Refused marks a request for a moment that cannot be shown. The dashboard answers it with status, and with a page that
// gives the reason and links to other pages.
func Refused(r *http.Request, status int, why error) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), refusalKey{}, refusal{status, why, r.URL.Query().Get("at")}))
}

// Refusal returns why the requested moment cannot be shown, or "". Its times appear in the reader's zone.
func (v *pageView) Refusal() template.HTML {
	if v.refused.why == nil {
		return ""
	}
	dated, is := v.refused.why.(interface {
		Words(write func(time.Time) string) string
	})
	if !is {
		return template.HTML(template.HTMLEscapeString(v.refused.why.Error()))
	}
	// Such a message has only our own words, so there is nothing to escape.
	return template.HTML(dated.Words(func(t time.Time) string { return string(timeTag("moment", t)) }))
}

// refusalOf returns the refusal that Refused attached to a request, if any.
func refusalOf(r *http.Request) (refused refusal, is bool) {
	refused, is = r.Context().Value(refusalKey{}).(refusal)
	return refused, is
}
