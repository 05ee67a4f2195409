package site

import (
	"bytes"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed java/Site.java
var source []byte

const (
	quorum      = "hbase.zookeeper.quorum"
	port        = "hbase.zookeeper.property.clientPort"
	tick        = "hbase.zookeeper.property.tickTime"
	connections = "hbase.zookeeper.property.maxClientCnxns"
)

func set(name, value string) string {
	return "<property><name>" + name + "</name><value>" + value + "</value></property>\n"
}

func final(property string) string {
	return strings.Replace(property, "</property>", "<final>true</final></property>", 1)
}

func include(href string) string { return `<xi:include href="` + href + `"/>` }

func includeOr(href, fallback string) string {
	return `<xi:include href="` + href + `"><xi:fallback>` + fallback + `</xi:fallback></xi:include>`
}

// conf is a conf directory. In site, DIR stands for its path.
type conf struct {
	about, site string
	others      map[string]string
	since       peer.HBaseVersion // the first whose Hadoop reads it
}

func confs() []conf {
	three := map[string]string{"zk.xml": set(quorum, "zk1,zk2,zk3") + set(port, "2281") + set(tick, "3000")}
	return []conf{
		{about: "blanks", site: set(" "+quorum+"\n", "\n zk1:1, zk2:1,\n zk3:1\n") + set(tick, " 3000 ")},
		{about: "ports", site: set(quorum, "127.0.0.1:2281,127.0.0.2:2281")},
		{about: "some ports", site: set(quorum, "127.0.0.1:2281,127.0.0.2,[::1]:2283") + set(port, "2222")},
		{about: "the last wins", site: set(tick, "3000") + set(tick, "4000")},
		{about: "final", site: final(set(tick, "3000")) + set(tick, "4000")},
		{about: "empty", site: set(tick, "3000") + set(tick, "") + set(connections, "")},
		{about: "empty and final", site: final(set(connections, "")) + set(connections, "7")},
		{about: "comment and CDATA", site: "<!--" + set(tick, "1") + "-->" + set(connections, "<![CDATA[7]]>")},
		{about: "nested", site: "<configuration>" + set(tick, "3000") + "</configuration>"},
		{about: "attributes", since: peer.HBase26, site: `<property name="` + tick + `" value="3000" final="true"/>` +
			set(tick, "4000") + `<property name="` + connections + `" value="7"><value>8</value></property>`},
		{about: "include", site: set(tick, "1000") + include("zk.xml") + set(port, "2282"), others: three},
		{about: "final before an include", site: final(set(tick, "1000")) + include("zk.xml"), others: three},
		{about: "absolute include", site: include("DIR/zk.xml"), others: three},
		{about: "file URL", site: include("file://DIR/zk.xml"), others: three},
		{about: "unused fallback", site: includeOr("zk.xml", set(connections, "7")), others: three},
		{about: "fallback", site: includeOr("none.xml", set(connections, "7")) + includeOr("none.xml", "")},
		{about: "include in a fallback", site: includeOr("none.xml", include("zk.xml")), others: three},
		{about: "include in an include", site: include("a.xml") + set(tick, "4000"),
			others: map[string]string{"a.xml": include("b.xml"), "b.xml": final(set(tick, "3000"))}},
		{about: "references", site: set(quorum, "${a}:${${b}}") + set("a", "zk${n}") + set("n", "1") +
			set("b", "c") + set("c", "2281")},
		{about: "environment", since: peer.HBase30, site: set(quorum, "${env.SITE_HOST}:${env.SITE_EMPTY:-2281}") +
			set(tick, "${env.SITE_UNSET-3000}") + set(connections, "7${env.SITE_EMPTY-0}")},
	}
}

// write returns the path of a new directory with c's files. The quorum is zk0 unless they set it.
func (c conf) write(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	write := func(name, body string) {
		text := `<configuration xmlns:xi="http://www.w3.org/2001/XInclude">` + body + "</configuration>\n"
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	write("hbase-site.xml", set(quorum, "zk0")+strings.ReplaceAll(c.site, "DIR", dir))
	for name, body := range c.others {
		write(name, body)
	}
	return dir
}

func TestReadsAsHBase(t *testing.T) {
	suite.In(t, suite.Compat)
	t.Setenv("SITE_HOST", "zk7")
	t.Setenv("SITE_EMPTY", "")
	for _, version := range []peer.HBaseVersion{peer.HBase22, peer.HBase26, peer.HBase30} {
		all := slices.DeleteFunc(confs(), func(c conf) bool { return version < c.since })
		var dirs []string
		for _, c := range all {
			dirs = append(dirs, c.write(t))
		}
		for i, want := range readByHBase(t, version, dirs) {
			if got := readByHquorum(dirs[i]); got != want {
				t.Errorf("%s: got %s; want %s, as HBase %s reads it", all[i].about, got, want, version)
			}
		}
	}
}

func readByHBase(t *testing.T, version peer.HBaseVersion, dirs []string) []string {
	t.Helper()
	classpath, err := peer.Classpath(t.Context(), "hbase-"+string(version), nil)
	if err != nil {
		t.Fatal(err)
	}
	classes, err := peer.CompileJava(t.Context(), "Site.java", source, classpath)
	if err != nil {
		t.Fatal(err)
	}
	args := append([]string{"-XX:TieredStopAtLevel=1", "-cp", classpath + ":" + classes, "Site"}, dirs...)
	java, log := exec.CommandContext(t.Context(), "java", args...), new(bytes.Buffer)
	java.Stderr = log
	out, err := java.Output()
	lines := strings.Split(strings.TrimSpace(string(out)), "\n")
	if err != nil || len(lines) != len(dirs) {
		t.Fatalf("HBase %s: got %d lines, %v; want %d\n%s%s", version, len(lines), err, len(dirs), out, log)
	}
	return lines
}

// readByHquorum returns the line that Site.java prints, or an error's text.
func readByHquorum(dir string) string {
	var o config.Options
	flags := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	o.Register(flags)
	noVariables := func(string) (string, bool) { return "", false }
	found, err := config.Sources{ZooCfg: filepath.Join(dir, "hbase-site.xml"), Getenv: noVariables}.Fill(flags)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%s tick=%d connections=%d",
		strings.Join(found.Ensemble, ","), o.TickTime.Milliseconds(), o.MaxClientCnxns)
}
