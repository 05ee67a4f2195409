package cli

import (
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
)

func TestOnlyALongLoadShowsProgress(t *testing.T) {
	for took, want := range map[time.Duration]string{
		time.Second: "", 3 * time.Second: "hquorum: still reading: 1 znode so far\n",
	} {
		synctest.Test(t, func(t *testing.T) {
			var l loading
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
