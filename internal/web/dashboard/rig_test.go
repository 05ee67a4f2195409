package dashboard

import (
	"context"
	"encoding/json"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// rig is a dashboard over a quorum that plays HBase's part, within a synctest
// bubble.
type rig struct {
	t    testing.TB
	q    *sourcetest.Quorum
	l    *monitor.Monitor
	http http.Handler
}

// staged runs a test with a rig. What setUp writes is there before the lookout looks.
func staged(t *testing.T, setUp func(*sourcetest.Quorum), test func(*rig)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		q := sourcetest.NewQuorum(time.Now)
		if setUp != nil {
			setUp(q)
		}
		l := monitor.New(monitor.Options{Quorum: q})
		ctx, stop := context.WithCancel(t.Context())
		var done sync.WaitGroup
		done.Go(func() { _ = l.Run(ctx) })
		r := &rig{t: t, q: q, l: l, http: Handler(l, Options{})}
		r.pass(3 * time.Second)
		test(r)
		stop()
		done.Wait()
	})
}

// pass lets time go by, with all sessions heard as HBase's are.
func (r *rig) pass(d time.Duration) {
	for d > 0 {
		step := min(d, 3*time.Second)
		r.q.Hear()
		time.Sleep(step)
		synctest.Wait()
		d -= step
	}
}

func (r *rig) get(address string) *httptest.ResponseRecorder {
	r.t.Helper()
	answer := httptest.NewRecorder()
	r.http.ServeHTTP(answer, httptest.NewRequest(http.MethodGet, address, nil))
	return answer
}

// page gets a page that must be there.
func (r *rig) page(address string) string {
	r.t.Helper()
	answer := r.get(address)
	if answer.Code != http.StatusOK {
		r.t.Fatalf("%s: %d %s", address, answer.Code, answer.Body)
	}
	return answer.Body.String()
}

// unwrapped returns a page with each run of white space as one space, as a browser shows it.
func (r *rig) unwrapped(address string) string {
	r.t.Helper()
	return strings.Join(strings.Fields(r.page(address)), " ")
}

// shows fails unless the page holds all texts.
func (r *rig) shows(address string, texts ...string) {
	r.t.Helper()
	page := r.unwrapped(address)
	for _, text := range texts {
		if !strings.Contains(page, text) {
			r.t.Errorf("%s does not show %q", address, text)
		}
	}
}

// hides fails if the page holds one of the texts.
func (r *rig) hides(address string, texts ...string) {
	r.t.Helper()
	page := r.unwrapped(address)
	for _, text := range texts {
		if strings.Contains(page, text) {
			r.t.Errorf("%s shows %q", address, text)
		}
	}
}

func recording(t testing.TB, version string) []hbasemodel.Znode {
	t.Helper()
	znodes, err := sourcetest.Recording("../../../hbasemodel/payload/testdata/" + version + ".txt")
	if err != nil {
		t.Fatal(err)
	}
	return znodes
}

// reader is a browser with a stream.
type reader struct {
	header http.Header
	status int

	mu   sync.Mutex
	text strings.Builder
}

func (r *reader) Header() http.Header              { return r.header }
func (r *reader) WriteHeader(status int)           { r.status = status }
func (r *reader) SetWriteDeadline(time.Time) error { return nil }
func (r *reader) FlushError() error                { return nil }
func (r *reader) Write(p []byte) (int, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.text.Write(p)
}

// message is one event of a stream.
type message struct {
	id   string
	data update
}

// read takes what has come since the last time.
func (r *reader) read(t testing.TB) []message {
	t.Helper()
	r.mu.Lock()
	defer r.mu.Unlock()
	text := r.text.String()
	r.text.Reset()
	var all []message
	for block := range strings.SplitSeq(text, "\n\n") {
		var m message
		for line := range strings.SplitSeq(block, "\n") {
			field, value, _ := strings.Cut(line, ": ")
			switch field {
			case "id":
				m.id = value
			case "data":
				if err := json.Unmarshal([]byte(value), &m.data); err != nil {
					t.Fatalf("%v: %q", err, value)
				}
			}
		}
		if m.id != "" {
			all = append(all, m)
		}
	}
	return all
}

// listen opens a stream, until the returned function is called.
func (r *rig) listen(address, lastEvent string) (*reader, func()) {
	ctx, stop := context.WithCancel(r.t.Context())
	request := httptest.NewRequest(http.MethodGet, address, nil).WithContext(ctx)
	if lastEvent != "" {
		request.Header.Set("Last-Event-ID", lastEvent)
	}
	to := &reader{header: http.Header{}, status: http.StatusOK}
	var done sync.WaitGroup
	done.Go(func() { r.http.ServeHTTP(to, request) })
	synctest.Wait()
	return to, func() { stop(); done.Wait() }
}

// sent names the cards that messages brought.
func sent(messages []message) map[string]int {
	names := map[string]int{}
	for _, m := range messages {
		for _, c := range m.data.Cards {
			names[c.ID]++
		}
	}
	return names
}
