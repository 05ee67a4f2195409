package api

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"hash/maphash"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/klauspost/compress/gzhttp"
)

// requestTimeout bounds how long the quorum may take to answer, and how long a client may take to read a response or an
// event.
const requestTimeout = 10 * time.Second

// minCompressedBytes is the size from which a response is compressed.
const minCompressedBytes = 2048

// compressed compresses large responses for clients that accept gzip. NewWrapper fails only for invalid options.
var compressed, _ = gzhttp.NewWrapper(gzhttp.MinSize(minCompressedBytes), gzhttp.CompressionLevel(gzip.BestSpeed),
	gzhttp.ExceptContentTypes([]string{eventStream}))

// middleware rejects methods other than GET and HEAD. To each response it adds headers against content sniffing and
// caching, an ETag, compression and a write deadline.
func middleware(next http.Handler) http.Handler {
	seed := maphash.MakeSeed()
	return compressed(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		h := w.Header()
		h.Set("X-Content-Type-Options", "nosniff")
		h.Set("Cache-Control", "no-store")
		if r.Method != http.MethodGet && r.Method != http.MethodHead {
			h.Set("Allow", "GET, HEAD")
			Refuse(w, http.StatusMethodNotAllowed, r.Method+" is not allowed: this API is read-only")
			return
		}
		b := &buffer{ResponseWriter: w}
		next.ServeHTTP(b, r)
		if !b.streaming {
			b.send(r, seed)
		}
	}))
}

// buffer holds a response until it is complete. An event stream passes through unbuffered.
type buffer struct {
	http.ResponseWriter
	status    int
	body      bytes.Buffer
	streaming bool
}

// Unwrap is for http.ResponseController.
func (b *buffer) Unwrap() http.ResponseWriter { return b.ResponseWriter }

func (b *buffer) WriteHeader(status int) {
	if b.status != 0 {
		return
	}
	b.status = status
	if strings.HasPrefix(b.Header().Get("Content-Type"), eventStream) {
		b.streaming = true
		b.ResponseWriter.WriteHeader(status)
	}
}

func (b *buffer) Write(p []byte) (int, error) {
	if b.status == 0 {
		b.WriteHeader(http.StatusOK)
	}
	if b.streaming {
		return b.ResponseWriter.Write(p)
	}
	return b.body.Write(p)
}

// fail replaces the buffered response with a problem document.
func (b *buffer) fail(err error) {
	b.body.Reset()
	b.status = 0
	Refuse(b, http.StatusInternalServerError, "cannot encode the answer as JSON: "+err.Error())
}

// send writes the buffered response.
func (b *buffer) send(r *http.Request, seed maphash.Seed) {
	h, status, text := b.Header(), b.status, b.body.Bytes()
	if status == 0 {
		status = http.StatusOK
	}
	if status == http.StatusOK {
		// The tag is weak, because the compressed and the plain response share it.
		tag := fmt.Sprintf(`W/"%016x"`, maphash.Bytes(seed, text))
		h.Set("ETag", tag)
		if matches(r.Header.Get("If-None-Match"), tag) {
			h.Del("Content-Type")
			b.ResponseWriter.WriteHeader(http.StatusNotModified)
			return
		}
	}
	h.Set("Content-Length", strconv.Itoa(len(text)))
	// If the ResponseWriter has no deadlines, the server's own timeout applies.
	_ = http.NewResponseController(b.ResponseWriter).SetWriteDeadline(time.Now().Add(requestTimeout))
	b.ResponseWriter.WriteHeader(status)
	_, _ = b.ResponseWriter.Write(text) // the client may be gone
}

// matches reports whether an If-None-Match header names tag, by weak comparison.
func matches(header, tag string) bool {
	for one := range strings.SplitSeq(header, ",") {
		one = strings.TrimSpace(one)
		if one == "*" || strings.TrimPrefix(one, "W/") == strings.TrimPrefix(tag, "W/") {
			return true
		}
	}
	return false
}
