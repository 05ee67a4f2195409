package web

import (
	"context"
	"net/http"
	"sync"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/supervisor"
)

// modelTimeout is how long a request waits for the model's lock.
const modelTimeout = 3 * time.Second

// pages runs the requests for the dashboard and the API as a supervised part.
type pages struct {
	part  *supervisor.Part
	model *hbasemodel.Model
	next  http.Handler

	running sync.Map // its keys are the requests that are being answered
}

// ServeHTTP implements http.Handler.
func (p *pages) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if p.hangsAt(r.URL.Path) || !p.modelAnswers() {
		refusePlainly(w, r, http.StatusServiceUnavailable,
			"this view is missing, because a part of hquorum that only observes hangs or is overloaded; see its log")
		return
	}
	p.running.Store(r, nil)
	defer p.running.Delete(r)
	err := p.part.Do(r.Context(), func(ctx context.Context) { p.next.ServeHTTP(w, r.WithContext(ctx)) })
	if err != nil {
		refusePlainly(w, r, http.StatusInternalServerError, "this view is missing: "+err.Error())
	}
}

// hangsAt reports whether a request for path hangs, although its client has left. More would only use up the CPU.
func (p *pages) hangsAt(path string) bool {
	for key := range p.running.Range {
		if r := key.(*http.Request); r.URL.Path == path && r.Context().Err() != nil {
			return p.part.State().Hangs
		}
	}
	return false
}

func (p *pages) modelAnswers() bool {
	_, answers := supervisor.Call(p.part, modelTimeout, func() bool {
		_, ready := p.model.Observed()
		return ready
	})
	return answers
}

// refusePlainly sends an error response without the dashboard's help.
func refusePlainly(w http.ResponseWriter, r *http.Request, status int, why string) {
	if isAPI(r) {
		api.Refuse(w, status, why)
		return
	}
	http.Error(w, why, status)
}
