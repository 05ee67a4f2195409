package ensemble

import (
	"crypto/tls"
	"io"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hquorum/hquorum/access"
)

func TestFormerWithOnlyTLS(t *testing.T) {
	lender := httptest.NewTLSServer(nil) // of its certificate
	defer lender.Close()
	trust := lender.Client().Transport.(*http.Transport).TLSClientConfig
	via := access.Access{TLS: func() (*tls.Config, error) { return trust, nil }}
	for version, want := range map[string]bool{"3.9.6": true, "3.9.6-hquorum": false} {
		l, err := tls.Listen("tcp", "127.0.0.1:0", lender.TLS)
		if err != nil {
			t.Fatal(err)
		}
		go func() {
			c, err := l.Accept()
			if err != nil {
				return
			}
			defer c.Close()
			_, _ = io.CopyN(io.Discard, c, 4)
			_, _ = io.WriteString(c, "Zookeeper version: "+version)
		}()
		if got := Former(t.Context(), l.Addr().String(), via).Majority; got != want {
			t.Errorf("Former sees version %s: %v; want %v", version, got, want)
		}
		l.Close()
	}
}
