package config

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
	"golang.org/x/text/encoding/unicode"
)

func site(settings ...string) string {
	text := "<?xml version=\"1.0\" encoding=\"UTF-16\"?>\n<!-- a comment -->\n<configuration>\n"
	for pair := range slices.Chunk(settings, 2) {
		text += fmt.Sprintf("<property>\n<name> %s </name>\n<value>\n%s\n</value>\n</property>\n", pair[0], pair[1])
	}
	return text + "</configuration>\n"
}

func TestHBaseSite(t *testing.T) {
	clean := site("hbase.rootdir", "hdfs://${nn}/hbase", "hbase.tmp.dir", "/data", sitePrefix+"clientPort", "2222",
		sitePrefix+"dataDir", "${hbase.tmp.dir}/zk", siteTimeout, "120000", siteQuorum, "zk1",
		siteDistributed, "TRUE", sitePrefix+"maxSessionTimeout", "40000")
	wide, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(clean)
	if err != nil {
		t.Fatal(err)
	}
	windows := "\ufeff" + strings.ReplaceAll(clean, "\n", "\r\n")
	for name, text := range map[string]string{"clean": clean, "UTF-16": wide, "BOM and CRLF": windows} {
		o, warnings, err := fill(t, nil, nil, "", text)
		got := fmt.Sprint(o.Listen, " ", o.DataDir, " ", o.MaxSessionTimeout, o.MaxClientCnxns, warnings, err)
		if want := "[:2222] /data/zk 2m0s 300 [] <nil>"; got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
	_, warnings, err := fill(t, nil, nil, "", site(sitePrefix+"dataDir", "${hbase.tmp.dir}/zk"))
	if err != nil || !strings.Contains(fmt.Sprint(warnings), "does not define ${hbase.tmp.dir}") {
		t.Errorf("got %q, %v; want a warning that names the variable", warnings, err)
	}
}

func TestHBaseSiteCountsServers(t *testing.T) {
	z := &zooCfg{servers: zooServers{}}
	if _, err := z.fromHBaseSite(site(siteQuorum, "a,b:2181,c,")); err != nil || len(z.servers) != 3 {
		t.Errorf("got %d servers, %v; want 3", len(z.servers), err)
	}
}

func TestWrongKindOfFile(t *testing.T) {
	for _, c := range []struct{ yaml, zoo, want string }{
		{zoo: site("fs.defaultFS", "hdfs://nn"), want: "no ZooKeeper settings"},
		{zoo: site("hbase.rootdir", "/hbase"), want: "or leave out --zoo-cfg"},
		{zoo: "<configuration><property>", want: "XML syntax error"},
		{zoo: "listen: :2181\ndata-dir: /x\n", want: "--config"},
		{zoo: "log4j.rootLogger=INFO\n", want: "is not a zoo.cfg"},
		{zoo: "export HBASE_MANAGES_ZK=true\n", want: "is not a zoo.cfg"},
		{yaml: "tickTime=2000\nclientPort=2181\n", want: "--zoo-cfg"},
		{yaml: site(siteQuorum, "a"), want: "--zoo-cfg"},
	} {
		if _, _, err := fill(t, nil, nil, c.yaml, c.zoo); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: got %v", c, err)
		}
	}
}

// TestDefaultsReadBack checks that a default that is copied from --help means the same as omitting the flag.
func TestDefaultsReadBack(t *testing.T) {
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	new(Options).Register(set)
	set.VisitAll(func(f *pflag.Flag) {
		before := f.Value.String()
		if err := f.Value.Set(f.DefValue); err != nil || f.Value.String() != before {
			t.Errorf("--%s %s: got %s, %v; want %s", f.Name, f.DefValue, f.Value, err, before)
		}
	})
	for name, want := range map[string]string{"keep-history": "7d", "etcd-quota": "8GiB", "history-size": "1GB"} {
		if got := set.Lookup(name).DefValue; got != want {
			t.Errorf("--%s: got %s, want %s", name, got, want)
		}
	}
	if got, want := Duration(90*time.Second), "90s"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}

// TestHBaseSiteReportsWhatItCannotRead complements test/compat/site, which compares what can be read with HBase.
func TestHBaseSiteReportsWhatItCannotRead(t *testing.T) {
	broken := filepath.Join(t.TempDir(), "broken.xml")
	if err := os.WriteFile(broken, []byte("<configuration>\n<property>"), 0o600); err != nil {
		t.Fatal(err)
	}
	include := func(text, href, fallback string) string {
		return strings.Replace(text, "</conf", `<xi:include href="`+href+`">`+fallback+"</xi:include></conf", 1)
	}
	one := site(siteQuorum, "zk1")
	for _, c := range []struct{ text, want string }{
		{include(one, "none.xml", ""), `the include "none.xml" are missing: cannot read`},
		{include(site(), "none.xml", ""), `no ZooKeeper settings (` + sitePrefix + `*); `},
		{include(site(), "none.xml", ""), `the include "none.xml"`},
		{include(one, broken, "<xi:fallback/>"), "XML syntax error on line 2"},
		{include(one, "http://127.0.0.1:1/a.xml", "<xi:fallback/>"), "reads only local files"},
		{include(one, "zoo.cfg", ""), "includes itself"},
		{one + "<property><name>a</name></property>", "the XML after </configuration> is ignored"},
		{site(siteQuorum, "${env.HQUORUM_NOT_SET}"), "does not define ${env.HQUORUM_NOT_SET}"},
		{site(siteQuorum, "zk1:2181 zk2:2181"), siteQuorum + `: "zk1:2181 zk2:2181" is not a host`},
		{site(siteQuorum, "zk1", siteDistributed, "false"), "starts a ZooKeeper of its own"},
		{one, "distributed is false by default, so HBase's master starts a ZooKeeper"},
		{site(siteQuorum, "zk1", siteDistributed, "yes"), "starts a ZooKeeper of its own"},
		{site(sitePrefix+"maxSessionTimeout", "40000"), "set " + siteTimeout + " instead"},
		{site(siteTimeout, "soon"), siteTimeout + `: "soon"`},
		{site(siteQuorum, "zk1", sitePrefix+"clientport", "1"), "ignored: " + sitePrefix + "clientport"},
	} {
		_, warnings, err := fill(t, nil, nil, "", c.text)
		if got := fmt.Sprint(warnings, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s; want %s", c.text, got, c.want)
		}
	}
}

func TestPortsInQuorum(t *testing.T) {
	for _, c := range []struct{ quorum, clientPort, yaml, listen, warning string }{
		{quorum: "zk1:2281", listen: ":2281"},
		{quorum: "zk1:2281,zk2:2281/chroot", listen: ":2281"},
		{quorum: "203.0.113.1:2281,127.0.0.1:2282", listen: ":2282"},
		{quorum: "203.0.113.1:2281,127.0.0.1", clientPort: "2222", listen: ":2222"},
		{quorum: "::1", listen: ":2181"},
		{quorum: "127.0.0.1:2281,127.0.0.1:2282", yaml: "listen: ':2282'", listen: ":2282"},
		{quorum: "127.0.0.1:2281,127.0.0.1:2282", listen: ":2181", warning: "HBase calls port 2281 or 2282"},
		{quorum: "zk1:2281", clientPort: "2222", listen: ":2222",
			warning: "port 2281, but this server listens on :2222"},
		{quorum: "zk1:2281", yaml: "listen: ':2222'", listen: ":2222", warning: "HBase calls port 2281"},
	} {
		o, warnings, err := fill(t, nil, nil, c.yaml,
			site(siteQuorum, c.quorum, sitePrefix+"clientPort", c.clientPort, siteDistributed, "true"))
		got := strings.Join(warnings, "\n")
		if err != nil || o.Listen[0] != c.listen || !strings.Contains(got, c.warning) || c.warning == "" &&
			got != "" {
			t.Errorf("got %s, warnings %q, %v; want %+v", o.Listen, got, err, c)
		}
	}
}
