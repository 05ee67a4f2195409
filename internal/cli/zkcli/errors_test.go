package zkcli_test

import (
	"strings"
	"testing"
	"time"

	gozk "github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/cli/zkcli"
	"github.com/hquorum/hquorum/internal/hbase/guard"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/internal/zkserver"
)

func TestGuardRefusalsAreDistinctFromACLDenials(t *testing.T) {
	server, err := zkserver.New(t.Context(), zkserver.Config{Guard: shimsource.Guard(new(guard.Policy))},
		memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	hbase := sourcetest.Connect(t, server.Dial)
	defer hbase.Close()
	sourcetest.Create(t, hbase, "/hbase", "/hbase/rs", "/hbase/backup-masters", "/secure", "/secure/rs",
		"/secure/backup-masters")
	data := payload.Encode("master:16000",
		payload.Master{Server: payload.ServerName{Host: "m1", Port: 16000, StartCode: 1}})
	for _, parent := range []string{"/hbase", "/secure"} {
		if _, err := hbase.Create(parent+"/master", data, gozk.FlagEphemeral, gozk.WorldACL(gozk.PermAll)); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := hbase.SetACL("/secure", gozk.WorldACL(gozk.PermRead), -1); err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		command string
		guard   bool
		want    string
	}{
		{"delete --force /hbase/master", true,
			"Refused : /hbase/master; hquorum's guard (--guard) refuses it, not the ACL"},
		{"deleteall --force /hbase", true, "0 of 4 are gone: Refused : /hbase/master; hquorum's guard"},
		{"set /hbase/master down", true, "HBase could not read this data"},
		{"create -e /hbase/rs/r1 x", true, "HBase could not read this data"},
		{"delete --force /secure/master", false, "Insufficient permission : /secure/master"},
	} {
		var out strings.Builder
		err := zkcli.Run(t.Context(), zkcli.Options{
			Client:  zkclient.Options{Dial: server.Dial, CallTimeout: 5 * time.Second, Timeout: 10 * time.Second},
			Command: strings.Fields(test.command), Out: &out, Err: &out,
		})
		if err == nil || !strings.Contains(err.Error(), test.want) ||
			strings.Contains(err.Error(), "Refused") != test.guard ||
			test.guard && strings.Contains(err.Error(), "you are") {
			t.Errorf("%s: %v, want %q", test.command, err, test.want)
		}
	}
}

// TestTooLargeRequestNamesJuteMaxbuffer checks that the command names the likely cause when a server silently closes
// the connection after a request that is too long.
func TestTooLargeRequestNamesJuteMaxbuffer(t *testing.T) {
	server, err := zkserver.New(t.Context(), zkserver.Config{}, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	defer server.Close()
	err = zkcli.Run(t.Context(), zkcli.Options{
		Client: zkclient.Options{Dial: server.Dial, CallTimeout: 5 * time.Second, Timeout: 10 * time.Second},
		Out:    t.Output(), Err: t.Output(),
		In: strings.NewReader("create /large " + strings.Repeat("a", 1<<20)),
	})
	if err == nil ||
		!strings.Contains(err.Error(), "1048582 bytes, and servers refuse requests longer than their jute.maxbuffer") {
		t.Error(err)
	}
}
