package cli

import (
	"context"
	"errors"
	"io"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/zksource"
)

func TestOnlyALongLoadShowsProgress(t *testing.T) {
	for took, want := range map[time.Duration]string{
		time.Second: "", 3 * time.Second: "hquorum: still reading: 1 znode so far\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			var l progressQuorum
			var got strings.Builder
			end := l.showProgress(&got)
			countingSink{hbasemodel.New(hbasemodel.Options{}), &l.znodes}.Put(hbasemodel.Znode{Path: "/hbase"})
			time.Sleep(took)
			end()
			if got.String() != want {
				t.Errorf("a load of %v printed %q; want %q", took, got.String(), want)
			}
		})
	}
}

func TestTimeoutReportsEachServersFailure(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		dial := func(_ context.Context, _, address string) (net.Conn, error) {
			if address == "dead:2181" {
				return nil, errors.New("no route to host")
			}
			ours, theirs := net.Pipe()
			go func() { _, _ = io.Copy(io.Discard, theirs) }()
			return ours, nil
		}
		source, err := zksource.New(zksource.Options{Servers: []string{"dead,hung"}, Dial: dial})
		if err != nil {
			t.Fatal(err)
		}
		const timeout = 2 * time.Second
		l := &progressQuorum{Quorum: source}
		go func() { _ = l.Follow(t.Context(), nil) }()
		time.Sleep(timeout)
		const want = "dead:2181: no route to host; hung:2181: it accepts connections, but opens no session"
		if got := l.timedOut("dead,hung", timeout); !strings.HasSuffix(got.Error(), want) {
			t.Errorf("got the error %q; want %q", got, want)
		}
	})
}
