package monitor

import (
	"context"
	"fmt"
	"reflect"
	"testing"
	"time"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// Programs are recognized by their znodes. test/compat/stack tests the real programs.
func TestOthersRecognizesProgramsByTheirZnodes(t *testing.T) {
	q := sourcetest.NewQuorum(time.Now)
	q.Cluster(1, 1)
	for path, data := range map[string]string{
		"/kafka": "", "/kafka/brokers": "", "/kafka/brokers/ids": "", "/kafka/brokers/ids/0": "",
		"/kafka/brokers/ids/7": "", "/kafka/controller_epoch": "3",
		"/kafka/controller": `{"version":2,"brokerid":0}`,
		"/service":          "", "/service/db": "", "/service/db/initialize": "1", "/service/db/members": "",
		"/service/db/members/n1": "{}",
		"/mine":                  "", "/mine/brokers": "",
	} {
		q.Put(path, []byte(data), 0)
	}
	l := New(Options{Quorum: q, Log: zerolog.Nop()})
	others, err := l.Others(t.Context())
	if err != nil || len(others.Rows) != 2 {
		t.Fatalf("%+v, %v", others, err)
	}
	kafka, patroni := others.Rows[0], others.Rows[1]
	if kafka.Program != "Kafka" || kafka.Path != "/kafka" || kafka.Leader != "0" || len(kafka.Members) != 2 ||
		kafka.Problem != "" {
		t.Errorf("%+v", kafka)
	}
	if patroni.Program != "Patroni" || patroni.Path != "/service/db" || patroni.Problem != "there is no primary" {
		t.Errorf("%+v", patroni)
	}
}

// Programs are found at any depth, among many znodes, when they are stopped, and when ACLs protect them.
func TestOthersWhereTheyAre(t *testing.T) {
	const flinkAt = "/flink/default/leader/resource_manager_lock"
	for name, c := range map[string]struct {
		znodes map[string]string
		hidden string // a znode that not everybody may read
		want   apitypes.Other
	}{
		"Kafka below two levels": {
			znodes: map[string]string{
				"/infra/kafka/prod/brokers/ids/1": "", "/infra/kafka/prod/controller_epoch": "4",
				"/infra/kafka/prod/controller": `{"brokerid":1}`,
			},
			want: apitypes.Other{
				Program: "Kafka", Path: "/infra/kafka/prod", Office: "controller", Leader: "1", Members: []string{"1"},
			},
		},
		"Kafka at the root": {
			znodes: map[string]string{"/brokers/ids/1": "", "/controller_epoch": "4", "/controller": `{"brokerid":1}`},
			want: apitypes.Other{
				Program: "Kafka", Path: "/", Office: "controller", Leader: "1", Members: []string{"1"},
			},
		},
		"Patroni in a namespace": {
			znodes: map[string]string{"/db/main/initialize": "1", "/db/main/members/n1": "{}", "/db/main/leader": "n1"},
			want: apitypes.Other{
				Program: "Patroni", Path: "/db/main", Office: "primary", Leader: "n1", Members: []string{"n1"},
			},
		},
		"an overseer that ACLs hide": {
			znodes: map[string]string{
				"/solr/live_nodes/a:1_solr": "", "/solr/overseer": "",
				"/solr/overseer_elect/leader": `{"id":"7-a:1_solr-n_1"}`,
			},
			hidden: "/solr/overseer_elect/leader",
			want: apitypes.Other{
				Program: "Solr", Path: "/solr", Office: "overseer", Members: []string{"a:1_solr"}, Hidden: true,
			},
		},
		"bookies without room": {
			znodes: map[string]string{
				"/ledgers/LAYOUT": "", "/ledgers/available/b1:3181": "", "/ledgers/available/readonly/b2:3181": "",
			},
			want: apitypes.Other{
				Program: "BookKeeper", Path: "/ledgers", Members: []string{"b1:3181", "b2:3181"},
				Problem: "1 of 2 bookies are read-only; their disks may be full",
			},
		},
		"stopped NameNodes": {
			znodes: map[string]string{"/hadoop-ha/ns1": ""},
			want: apitypes.Other{
				Program: "HDFS", Path: "/hadoop-ha/ns1", Office: "active NameNode",
				Problem: "there is no active NameNode",
			},
		},
		"a stopped ResourceManager in a znode of its own": {
			znodes: map[string]string{"/my/yarn/" + activeBreadCrumb: "\x0a\x01c\x12\x03rm1"},
			want: apitypes.Other{
				Program: "YARN", Path: "/my/yarn", Office: "active ResourceManager",
				Problem: "there is no active ResourceManager",
			},
		},
		"an old Flink": {
			znodes: map[string]string{
				"/flink/default/jobgraphs": "", flinkAt: "\xac\xed flink@jm1:6123/user/rpc/resource_manager_0",
			},
			want: apitypes.Other{
				Program: "Flink", Path: "/flink/default", Office: "leading JobManager", Leader: "jm1:6123",
			},
		},
	} {
		t.Run(name, func(t *testing.T) {
			q := sourcetest.NewQuorum(time.Now)
			for i := range 300 {
				q.Put(fmt.Sprintf("/app%d", i), nil, 0)
			}
			for path, data := range c.znodes {
				for at := 1; at < len(path); at++ {
					if path[at] == '/' {
						q.Put(path[:at], nil, 0)
					}
				}
				q.Put(path, []byte(data), 0)
			}
			if c.hidden != "" {
				q.SetACL(c.hidden, hbasemodel.ACLEntry{Scheme: "digest", ID: "solr:x", Perms: "cdrwa"})
			}
			others, err := New(Options{Quorum: q, Log: zerolog.Nop()}).Others(t.Context())
			if err != nil || len(others.Rows) != 1 || others.Unsearched != 0 {
				t.Fatalf("%+v, %v", others, err)
			}
			if c.want.Members == nil {
				c.want.Members = []string{}
			}
			if got := *others.Rows[0]; !reflect.DeepEqual(got, c.want) {
				t.Errorf("got  %+v\nwant %+v", got, c.want)
			}
			if c.hidden == "" {
				return
			}
			others, err = New(Options{Quorum: q, OwnSession: true, Log: zerolog.Nop()}).Others(t.Context())
			if err != nil || others.Rows[0].Hidden || others.Rows[0].Leader == "" {
				t.Errorf("to one with the session's rights: %+v, %v", others.Rows[0], err)
			}
		})
	}
}

// The result counts the znodes that were not searched.
func TestOthersAmongTooMany(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	q := sourcetest.NewQuorum(time.Now)
	for i := range maxSearched {
		q.Put(fmt.Sprintf("/app%d", i), nil, 0)
	}
	others, err := New(Options{Quorum: q, Log: zerolog.Nop()}).Others(t.Context())
	if err != nil || others.Unsearched != 1 { // the root was searched, too
		t.Errorf("%+v, %v", others, err)
	}
}

// What the search leaves out is counted on every level that it looks at.
func TestOthersCountsWideLevels(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace)
	q := sourcetest.NewQuorum(time.Now)
	for _, path := range []string{"/a", "/a/b", "/a/b/c", "/z"} {
		q.Put(path, nil, 0)
	}
	const want = 5 // /a/b/c, and one child of /z for each of /, /a, /z and /a/b
	for i := range maxSearched {
		q.Put(fmt.Sprintf("/z/%d", i), nil, 0)
	}
	others, err := New(Options{Quorum: q, Log: zerolog.Nop()}).Others(t.Context())
	if err != nil || others.Unsearched != want {
		t.Errorf("Others = %+v, %v; want %d unsearched", others, err, want)
	}
}

// Running out of time is not an error: the result counts the znodes that were not searched.
func TestOthersWithoutTime(t *testing.T) {
	ctx, cancel := context.WithDeadline(t.Context(), time.Now().Add(-time.Second))
	defer cancel()
	others, err := New(Options{Quorum: sourcetest.NewQuorum(time.Now), Log: zerolog.Nop()}).Others(ctx)
	if err != nil || others.Unsearched != 1 {
		t.Errorf("%+v, %v", others, err)
	}
}

// Data that an ACL protects now is hidden in the past, too.
func TestOthersHiddenNow(t *testing.T) {
	then, now := sourcetest.NewQuorum(time.Now), sourcetest.NewQuorum(time.Now)
	for _, q := range []*sourcetest.Quorum{then, now} {
		for _, path := range []string{"/db", "/db/initialize", "/db/members", "/db/leader"} {
			q.Put(path, []byte("n1"), 0)
		}
	}
	now.SetACL("/db/leader", hbasemodel.ACLEntry{Scheme: "digest", ID: "joe:x", Perms: "cdrwa"})
	present := New(Options{Quorum: now, Log: zerolog.Nop()})
	others, err := New(Options{Quorum: then, Present: present, Log: zerolog.Nop()}).Others(t.Context())
	if err != nil || len(others.Rows) != 1 || others.Rows[0].Leader != "" || !others.Rows[0].Hidden {
		t.Errorf("%+v, %v", others, err)
	}
}

// The znodes of known programs are described, and lookalikes are not.
func TestZnodesOfKnownProgramsAreDescribed(t *testing.T) {
	for _, c := range []struct{ path, data, want string }{
		{"/kafka/brokers/ids/1", `{"host":"k1","port":9092}`, "Kafka broker 1 at k1:9092"},
		{"/brokers/ids/1", `{"host":null,"port":-1,"endpoints":["SSL://k1:9093"]}`, "Kafka broker 1 at SSL://k1:9093"},
		{"/brokers/ids/1", `{}`, ""},
		{"/kafka/controller", `{"brokerid":0}`, "Kafka's controller is broker 0"},
		{"/mine/controller", `{"speed":0}`, ""},
		{"/solr/live_nodes/s1:8983_solr", "", "Solr node s1:8983_solr lives"},
		{"/solr/overseer_elect/leader", `{"id":"72-s1:8983_solr-n_0"}`, "Solr's overseer is s1:8983_solr"},
		{"/ledgers/available/b1:3181", "", "bookie b1:3181 lives"},
		{"/ledgers/available/readonly", "", ""},
		{
			"/hadoop-ha/orders/ActiveStandbyElectorLock", "\x0a\x06orders\x12\x03nn2\x1a\x02h2\x20\xd4\x3e",
			"active NameNode nn2 at h2:8020",
		},
		{"/yarn-leader-election/c/ActiveBreadCrumb", "\x0a\x01c\x12\x03rm1", "the last active ResourceManager was rm1"},
		{"/hadoop-ha/orders/ActiveStandbyElectorLock", "", ""},
		{
			"/flink/default/leader/resource_manager/connection_info", "\xac\xed flink@f1:6123/user/rpc/x",
			"Flink's resource_manager is led from f1:6123",
		},
		{
			"/flink/default/leader/dispatcher_lock", "\xac\xed flink@f1:6123/user/rpc/x",
			"Flink's dispatcher is led from f1:6123",
		},
		{"/ledgers/available/readonly/b1:3181", "", "bookie b1:3181 is up, but read-only"},
		{"/service/db/leader", "n1", "PostgreSQL's primary is n1"},
		{"/service/db/members/n1", `{"state":"running","role":"primary"}`, "PostgreSQL n1, primary, running"},
		{"/leader", "n1", ""},
	} {
		got := ""
		if d := describeProgramZnode(c.path, []byte(c.data)); d != nil {
			got = d.Summary
		}
		if got != c.want {
			t.Errorf("%s: %q, want %q", c.path, got, c.want)
		}
	}
}

// A lock counts as held even if hquorum cannot read its holder.
func TestOthersWithUnreadableLocks(t *testing.T) {
	q := sourcetest.NewQuorum(time.Now)
	for _, path := range []string{
		"/hadoop-ha/c/ActiveStandbyElectorLock", "/kafka/controller", "/kafka/controller_epoch", "/kafka/brokers",
	} {
		q.Put(path, []byte("\xff?"), 0)
	}
	others, err := New(Options{Quorum: q}).Others(t.Context())
	if err != nil || len(others.Rows) != 2 {
		t.Fatalf("got %+v, %v; want two programs", others, err)
	}
	for _, o := range others.Rows {
		if o.Problem != "" || o.Leader == "" {
			t.Errorf("got %+v, want a leader and no problem", o)
		}
	}
}
