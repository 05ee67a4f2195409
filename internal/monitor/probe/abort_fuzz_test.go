package probe

import (
	"bufio"
	"context"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"testing"
	"unicode"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbaseclient"
)

const fuzzed = "rs1,16020,2"

var shortPage = "Recent regionserver aborts:" + rule + abortReport(fuzzed, "why", "a\nCaused by: b") + "Logs" + rule

func wantPrintable(t *testing.T, found reports) {
	t.Helper()
	odd := func(r rune) bool { return r == '`' || !unicode.IsPrint(r) }
	for server, reason := range found.reasons {
		if server != fuzzed || strings.ContainsFunc(reason, odd) || len([]rune(reason)) > 2*maxTextRunes+4 {
			t.Errorf("got the reason %q for %q; want a short, printable one for %s", reason, server, fuzzed)
		}
	}
}

func FuzzDump(f *testing.F) {
	f.Add(shortPage)
	f.Fuzz(func(t *testing.T, text string) {
		found, _ := readDump(strings.NewReader(text), map[string]bool{fuzzed: true})
		wantPrintable(t, found)
	})
}

// FuzzResponse sends any bytes as the response of a master's web server, over a pipe.
func FuzzResponse(f *testing.F) {
	for _, header := range []string{"Connection: close", "Transfer-Encoding: chunked", "Content-Encoding: gzip"} {
		f.Add([]byte("HTTP/1.1 200 OK\r\n" + header + "\r\n\r\n" + shortPage))
	}
	at := netip.MustParseAddr("127.0.0.1")
	master := &hbasemodel.Master{Server: payload.ServerName{Host: "m1"}, InfoPort: 16010}
	f.Fuzz(func(t *testing.T, response []byte) {
		client, server := net.Pipe()
		go func() {
			defer server.Close()
			_, _ = http.ReadRequest(bufio.NewReader(server))
			_, _ = server.Write(response)
		}()
		o := AbortOptions{
			Resolve: func(context.Context, string, string) ([]netip.Addr, error) { return []netip.Addr{at}, nil },
			Origins: func(context.Context) map[hbasemodel.SessionID]netip.Addr {
				return map[hbasemodel.SessionID]netip.Addr{0: at}
			},
		}
		dial := func(context.Context, string, string) (net.Conn, error) { return client, nil }
		found, _ := o.fetch(t.Context(), hbaseclient.NewWebClient(hbaserpc.Options{Dial: dial}), master, map[string]bool{fuzzed: true})
		wantPrintable(t, found)
	})
}
