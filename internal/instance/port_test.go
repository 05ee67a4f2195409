package instance

import (
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestProcessPort(t *testing.T) {
	master := payload.Encode("master", payload.Master{Server: payload.ServerName{Host: "m1.example", Port: 16000, StartCode: 1}})
	for _, c := range []struct {
		path znode.Path
		data []byte
		want string
	}{
		{"/hbase/rs/rs1.example,16020,1767225600000", nil, "rs1.example:16020"},
		{"/hbase-secure/backup-masters/m2.example,16000,1767225600000", nil, "m2.example:16000"},
		{"/hbase/master", master, "m1.example:16000"},
		{"/hbase/master", []byte("?"), ""},
		{"/hbase/rs/nobody", nil, ""},
		{"/hbase/draining/rs1.example,16020,1767225600000", nil, ""},
		{"/master", master, ""},
	} {
		if got := ProcessPort(c.path, c.data); got != c.want {
			t.Errorf("%s: %q, want %q", c.path, got, c.want)
		}
	}
}
