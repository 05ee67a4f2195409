package web

import (
	"net"
	"net/http"
	"testing"
	"time"
)

// On a loopback address, an unknown host name is refused. On other addresses, only the operator knows which names are
// valid.
func TestHostNamesAreCheckedOnLoopbackOrWhenListed(t *testing.T) {
	hello := http.HandlerFunc(func(http.ResponseWriter, *http.Request) {})
	for _, test := range []struct {
		address, name string
		hosts         []string
		want          int
	}{
		{"127.0.0.1:0", "evil.example", nil, http.StatusForbidden},
		{"127.0.0.1:0", "good.example", []string{"good.example"}, http.StatusOK},
		{"127.0.0.1:0", "localhost", nil, http.StatusOK},
		{"0.0.0.0:0", "quorum.example", nil, http.StatusOK},
		{"0.0.0.0:0", "evil.example", []string{"good.example"}, http.StatusForbidden},
	} {
		l, err := net.Listen("tcp", test.address)
		if err != nil {
			t.Fatal(err)
		}
		server := NewHTTPServer(t.Context(), hello, l, test.hosts)
		done := make(chan struct{})
		go func() {
			defer close(done)
			_ = server.Serve(l)
		}()
		_, port, _ := net.SplitHostPort(l.Addr().String())
		request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://127.0.0.1:"+port+"/", nil)
		if err != nil {
			t.Fatal(err)
		}
		request.Host = test.name
		answer, err := http.DefaultClient.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		answer.Body.Close()
		if answer.StatusCode != test.want {
			t.Errorf("%s at %s with %q: %s", test.name, test.address, test.hosts, answer.Status)
		}
		server.Close()
		<-done
		if server.ReadHeaderTimeout > time.Minute || server.ReadHeaderTimeout <= 0 || server.MaxHeaderBytes > 1<<20 || server.MaxHeaderBytes <= 0 {
			t.Errorf("limits: %v, %d", server.ReadHeaderTimeout, server.MaxHeaderBytes)
		}
	}
}
