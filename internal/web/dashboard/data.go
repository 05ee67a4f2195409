package dashboard

import (
	"cmp"
	"errors"
	"mime"
	"net/http"
	"path"
	"unicode/utf8"

	"github.com/hquorum/hquorum/hbasemodel"
)

// data answers with all the data of a znode: as plain text if it is UTF-8, and otherwise as a download.
func (b *board) data(w http.ResponseWriter, r *http.Request) {
	if refused, is := refusalOf(r); is {
		http.Error(w, refused.why.Error(), refused.status)
		return
	}
	at := cmp.Or(r.FormValue("path"), "/")
	data, err := b.l.Data(r.Context(), at)
	if err != nil {
		http.Error(w, err.Error(), statusOf(err))
		return
	}
	h := w.Header()
	h.Set("Cache-Control", "no-store")
	h.Set("Content-Type", "text/plain; charset=utf-8")
	if !utf8.Valid(data) {
		h.Set("Content-Type", "application/octet-stream")
		h.Set("Content-Disposition", mime.FormatMediaType("attachment", map[string]string{"filename": path.Base(at)}))
	}
	_, _ = w.Write(data) // the reader may be gone
}

// statusOf returns the status for an error of reading a znode.
func statusOf(err error) int {
	switch {
	case errors.Is(err, hbasemodel.ErrBadPath):
		return http.StatusBadRequest
	case errors.Is(err, hbasemodel.ErrHidden):
		return http.StatusForbidden
	case errors.Is(err, hbasemodel.ErrNoZnode):
		return http.StatusNotFound
	}
	return http.StatusServiceUnavailable
}
