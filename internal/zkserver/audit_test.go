package zkserver

import (
	"bytes"
	"errors"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkserver/audit"
	"github.com/hquorum/hquorum/internal/zkserver/conn"
	"github.com/hquorum/hquorum/shim/znode"
)

// Several servers, of which one writes for all, tell everything once: who is asked for
// it, and of a session's znodes who keeps it, or the others when that one has died.
func TestAuditedOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text [2]bytes.Buffer
		logs := []*audit.Log{audit.New(&text[0], "ann", zerolog.Nop()), audit.New(&text[1], "bob", zerolog.Nop())}
		ann, bob := neighbours(t, logs...)
		defer ann.Close()
		leaves, stays := client(t, bob.Server), client(t, bob.Server)
		mustCreate(leaves, "/x/closed", znode.ModeEphemeral)
		mustCreate(stays, "/x/lapsed", znode.ModeEphemeral)
		mustCreate(stays, "/x/deleted", znode.ModeEphemeral)
		if r := stays.Call(proto.OpCreate, create("/x", 0)); r.Err != proto.NodeExists {
			t.Errorf("%+v", r)
		}
		if bob.Writer().Forwarded == 0 {
			t.Error("it does not ask who writes for all")
		}
		leaves.Must(proto.OpCloseSession, nil, nil)
		other := client(t, ann.Server)
		other.Must(proto.OpDelete, proto.DeleteRequest{Path: "/x/deleted", Version: -1}.Append, nil)
		bob.Close()
		for range 10 {
			time.Sleep(20 * time.Second)
			exists(other, "/x")
		}
		want := [2][]string{
			{"create /x success", "delete /x/deleted success", "ephemeralZNodeDeletionOnSessionCloseOrExpire /x/lapsed success"},
			{"create /x/closed success", "create /x/lapsed success", "create /x/deleted success", "create /x failure", "ephemeralZNodeDeletionOnSessionCloseOrExpire /x/closed success"},
		}
		line := regexp.MustCompile(`operation=(\w+)\tznode=(\S+)(?:\tznode_type=\w+)?\tresult=(\w+)\n`)
		for i, l := range logs {
			l.Started()
			if err := l.Close(); err != nil {
				t.Error(err)
			}
			var got []string
			for _, m := range line.FindAllStringSubmatch(text[i].String(), -1) {
				got = append(got, strings.Join(m[1:], " "))
			}
			if !slices.Equal(got, want[i]) {
				t.Errorf("%q, want %q", got, want[i])
			}
		}
	})
}

// What a guard refuses was wanted all the same.
func TestRefusalIsAudited(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var text bytes.Buffer
		log := audit.New(&text, "ann", zerolog.Nop())
		s := open(t, Config{Audit: log, Guard: func(conn.Guarded) error { return errors.New("no") }},
			memstore.NewServer(memstore.Options{}).Open("/x/", nil))
		if r := client(t, s).Call(proto.OpCreate, create("/a", 0)); r.Err != proto.NoAuth {
			t.Errorf("%+v", r)
		}
		s.Close()
		if err := log.Close(); err != nil {
			t.Error(err)
		}
		if want := "operation=create\tznode=/a\tznode_type=persistent\tresult=failure\n"; !strings.Contains(text.String(), want) {
			t.Errorf("%q", text.String())
		}
	})
}
