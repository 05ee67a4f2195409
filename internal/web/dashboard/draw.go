package dashboard

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"html/template"
	"io"
	"strconv"
)

// drawn is a card as HTML.
type drawn struct {
	ID   string        `json:"id"`
	Hash string        `json:"hash"`
	HTML template.HTML `json:"html"` // what is inside the card's element; a template's output
}

// unanswered is an error that is shown in the place of a card, since the quorum did not
// answer what the card asks it.
type unanswered struct{ error }

// answered makes the error of a question one that is shown.
func answered[A any](answer A, err error) (A, error) {
	if err != nil {
		err = unanswered{err}
	}
	return answer, err
}

// render writes the whole page.
func (v *pageView) render(w io.Writer) error {
	outer, err := v.draw(always)
	if err != nil {
		return err
	}
	inner, err := v.draw(v.cards())
	if err != nil {
		return err
	}
	byID := make(map[string]drawn, len(outer))
	for _, d := range outer {
		byID[d.ID] = d
	}
	return templates.ExecuteTemplate(w, "page", struct {
		*pageView
		Outer map[string]drawn
		Inner []drawn
	}{v, byID, inner})
}

// draw renders cards.
func (v *pageView) draw(ids []string) ([]drawn, error) {
	all := make([]drawn, 0, len(ids))
	for _, id := range ids {
		var revision string
		if isCostly(id) && !v.IsPast() { // first, so that a change during the drawing outdates the card
			revision = v.revision(id)
		}
		if v.isEmpty(id) {
			all = append(all, drawn{ID: id, Hash: cmp.Or(revision, hash(nil))})
			continue
		}
		name := id
		if v.defers(id) {
			name, revision = "deferred", revision+deferredMark
		}
		html, err := execute(name, v)
		if problem := (unanswered{}); errors.As(err, &problem) {
			html, err = execute("problem", struct{ Card, Problem string }{cmp.Or(headings[id], id), problem.Error()})
		}
		if err != nil {
			return nil, fmt.Errorf("the card %s: %w", id, err)
		}
		all = append(all, drawn{ID: id, Hash: cmp.Or(revision, hash([]byte(html))), HTML: html})
	}
	return all, nil
}

// execute gives what a template writes.
func execute(name string, data any) (template.HTML, error) {
	var out bytes.Buffer
	err := templates.ExecuteTemplate(&out, name, data)
	return template.HTML(bytes.TrimSpace(out.Bytes())), err
}

// hash tells two contents apart. It keeps nobody from making two that are alike,
// which would only be shown late.
func hash(body []byte) string {
	h := fnv.New64a()
	_, _ = h.Write(body) // never fails
	return strconv.FormatUint(h.Sum64(), 36)
}
