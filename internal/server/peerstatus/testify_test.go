package peerstatus

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// A testimony without the asker's digest is an objection, so a member that lags must get none.
func TestLaggingMemberGetsNoTestimony(t *testing.T) {
	server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	c, last := Collector{o: Options{Server: server}}, server.Zxid()
	for zxid, want := range map[znode.Zxid]int{
		last - 100: http.StatusServiceUnavailable, last: http.StatusOK, last + 100: http.StatusOK,
	} {
		answer := httptest.NewRecorder()
		c.testify(answer, httptest.NewRequest(http.MethodGet, fmt.Sprintf("%s?zxid=%d", treePath, int64(zxid)), nil))
		if answer.Code != want {
			t.Errorf("a member that is %d ahead gets status %d; want %d", int64(zxid-last), answer.Code, want)
		}
	}
}
