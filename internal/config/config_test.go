package config

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"
)

// fill parses args and then the sources, as serve does.
func fill(t *testing.T, args []string, env map[string]string, yaml, zoo string) (*Options, []string, error) {
	t.Helper()
	var o Options
	set := pflag.NewFlagSet("serve", pflag.ContinueOnError)
	o.Register(set)
	if err := set.Parse(args); err != nil {
		t.Fatal(err)
	}
	sources := Sources{Getenv: func(name string) (string, bool) { v, ok := env[name]; return v, ok }}
	dir := t.TempDir()
	write := func(name, text string) string {
		if text == "" {
			return ""
		}
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	sources.File, sources.ZooCfg = write("h.yaml", yaml), write("zoo.cfg", zoo)
	found, err := sources.Fill(set)
	if err == nil {
		err = o.Check()
	}
	return &o, found.Warnings, err
}

func TestPrecedence(t *testing.T) {
	const zoo = "tickTime=1000\nminSessionTimeout=5000\nmaxSessionTimeout=50000\nmaxClientCnxns=10\n"
	const yaml = "min-session-timeout: 6s\nmax-session-timeout: 60s\nmax-client-cnxns: 20\n"
	env := map[string]string{"HQUORUM_MAX_SESSION_TIMEOUT": "70000", "HQUORUM_MAX_CLIENT_CNXNS": "30"}
	o, _, err := fill(t, []string{"--max-client-cnxns=40"}, env, yaml, zoo)
	if err != nil {
		t.Fatal(err)
	}
	if o.TickTime != time.Second || o.MinSessionTimeout != 6*time.Second || o.MaxSessionTimeout != 70*time.Second || o.MaxClientCnxns != 40 {
		t.Errorf("got tick %v min %v max %v cnxns %d", o.TickTime, o.MinSessionTimeout, o.MaxSessionTimeout, o.MaxClientCnxns)
	}
	if o.DataDir != "./hquorum-data" {
		t.Errorf("default data-dir: %q", o.DataDir)
	}
}

func TestHBase(t *testing.T) {
	o, _, err := fill(t, nil, nil, "", "")
	if err != nil || o.Guard || o.KeepDepartures != 168*time.Hour || len(o.ZnodeParents) != 0 {
		t.Errorf("defaults: guard %v, departures %v, parents %q, %v", o.Guard, o.KeepDepartures, o.ZnodeParents, err)
	}
	env := map[string]string{"HQUORUM_KEEP_DEPARTURES": "86400000"}
	o, _, err = fill(t, []string{"--guard"}, env, "znode-parent: [/hbase, /prod/hbase]", "")
	if err != nil || !o.Guard || o.KeepDepartures != 24*time.Hour || strings.Join(o.ZnodeParents, "+") != "/hbase+/prod/hbase" {
		t.Errorf("got guard %v, departures %v, parents %q, %v", o.Guard, o.KeepDepartures, o.ZnodeParents, err)
	}
}

func TestZooCfg(t *testing.T) {
	const digest = "root:xQJmxLMiHGwaqBvst5y6rkB6HQs=" // any name will do, as in ZooKeeper
	o, warnings, err := fill(t, nil, nil, "", `
clientPort=2182
clientPortAddress=127.0.0.1
dataDir=/var/lib/zk
tickTime=3000
minSessionTimeout=-1
maxSessionTimeout=120000
maxClientCnxns=0
4lw.commands.whitelist=ruok, srvr
extendedTypesEnabled=false
DigestAuthenticationProvider.superDigest=`+digest+`
znode.container.checkIntervalMs=500
jute.maxbuffer=2000000
audit.enable=true
initLimit=5
server.1=a:2888:3888
`)
	if err != nil {
		t.Fatal(err)
	}
	if o.Listen[0] != "127.0.0.1:2182" || o.DataDir != "/var/lib/zk" || o.TickTime != 3*time.Second || o.MinSession() != 6*time.Second ||
		o.MaxSessionTimeout != 2*time.Minute || o.MaxClientCnxns != 0 || strings.Join(o.Whitelist, "+") != "ruok+srvr" || o.ExtendedTypes ||
		o.SuperDigest != digest || o.ContainerCheckInterval != 500*time.Millisecond || o.MaxBuffer != 2000000 || o.AuditLog != "-" {
		t.Errorf("got %+v", o)
	}
	if len(warnings) != 1 || !strings.Contains(warnings[0], "initLimit, server.1") {
		t.Errorf("warnings: %q", warnings)
	}
}

// TestZooCfgServers: since 3.5 the port for clients stands in the lines of the ensemble.
func TestZooCfgServers(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{"myid": "2\n", "dynamic": "server.1=a:2888:3888:participant;0.0.0.0:2191\nserver.2=b:2888:3888:observer;0.0.0.0:2192\n"} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for zoo, want := range map[string]string{
		"server.1=a:2888:3888;2182":                                                                           ":2182",
		"clientPort=\"2182\"":                                                                                 ":2182",
		"clientPort=2182\nclientPortAddress=::1":                                                              "[::1]:2182",
		"clientPort=2182\nclientPortAddress=[::1]":                                                            "[::1]:2182",
		"server.1=[::1]:2888:3888;[::1]:2182":                                                                 "[::1]:2182",
		"server.1=a:2888:3888;2182\nserver.2=b:2888:3888;2182\nsecureClientPort=2282":                         ":2182",
		"server.1=a:2888:3888;2182\nserver.2=b:2888:3888;127.0.0.1:2183\ndataDir=" + dir:                      "127.0.0.1:2183",
		"dynamicConfigFile=" + dir + "/dynamic\ndataDir=" + dir + "\nssl.clientAuth=none":                     "0.0.0.0:2192",
		"server.1=a:2888:3888;2182\nserver.2=b:2888:3888;2183\nclientPort=2184":                               ":2184",
		"server.1=a:2888:3888\nserver.2=b:2888:3888\nsecureClientPort=2282":                                   "",
		"server.1=a:2888:3888\nserver.2=b:2888:3888":                                                          ":2181",
		"server.1=a:2888:3888;2182\nserver.2=b:2888:3888;2183\ndataDir=" + dir + "/none":                      "has no myid",
		"server.1=a:2888:3888;2182\nserver.3=b:2888:3888;2183\ndataDir=" + dir:                                `myid is "2", and there is no line server.2`,
		"dynamicConfigFile=" + dir + "/none":                                                                  "dynamicConfigFile",
		"DigestAuthenticationProvider.digestAlg=SHA-256":                                                      "with SHA1",
		"DigestAuthenticationProvider.digestAlg=SHA-1":                                                        ":2181",
		"admin.serverAddress=0.0.0.0\nadmin.serverPort=8443\nadmin.forceHttps=true":                           "admin.forceHttps",
		"admin.serverAddress=0.0.0.0\nadmin.serverPort=8443\nadmin.forceHttps=true\nadmin.enableServer=false": ":2181",
	} {
		tls := ""
		if strings.Contains(zoo, "secureClientPort") {
			tls = "\nssl.keyStore.location=a.pem\nssl.clientAuth=none"
		}
		o, _, err := fill(t, nil, nil, "", zoo+tls+"\n")
		if err != nil {
			if !strings.Contains(err.Error(), want) || want == "" {
				t.Errorf("%q: %v, want %q", zoo, err, want)
			}
			continue
		}
		if got := strings.Join(o.Listen, ","); got != want {
			t.Errorf("%q: clients at %q, want %q", zoo, got, want)
		}
	}
}

// AdminServer's place in a zoo.cfg is taken over where its port is named.
func TestZooCfgAdmin(t *testing.T) {
	for zoo, want := range map[string]string{
		"admin.serverPort=8081":                                    "127.0.0.1:8081",
		"admin.serverAddress=0.0.0.0\nadmin.serverPort=8081":       "0.0.0.0:8081",
		"zookeeper.admin.serverPort=8081\nadmin.enableServer=true": "127.0.0.1:8081",
		"admin.serverPort=8081\nadmin.enableServer=false":          "",
		"admin.enableServer=true":                                  "",
		"admin.serverAddress=10.0.0.5":                             "",
		"admin.serverAddress=[::1]\nadmin.serverPort=8081":         "[::1]:8081",
	} {
		o, warnings, err := fill(t, nil, nil, "", zoo+"\n")
		if err != nil {
			t.Fatal(err)
		}
		if got := o.AdminAddress(); got != want || len(warnings) != 0 {
			t.Errorf("%q: %q, want %q; warnings %q", zoo, got, want, warnings)
		}
	}
}

// TestZooCfgMatters: what a server does otherwise than its zoo.cfg says is kept, or told
// by itself; only the rest is a list.
func TestZooCfgMatters(t *testing.T) {
	o, warnings, err := fill(t, nil, nil, "", "DigestAuthenticationProvider.enabled=false\n-Dreadonlymode.enabled=false\n-Dzookeeper.maxCnxns=7\n")
	if err != nil || len(warnings) != 0 || o.DigestAuth || o.ReadOnlyMode || o.MaxCnxns != 7 {
		t.Errorf("digest %v, read-only %v, connections %d, %q, %v", o.DigestAuth, o.ReadOnlyMode, o.MaxCnxns, warnings, err)
	}
	for key, difference := range zooUnsupportedKeys {
		_, warnings, err := fill(t, nil, nil, "", "zookeeper."+key+"=other\ninitLimit=5\n")
		if err != nil || len(warnings) != 2 ||
			!strings.Contains(warnings[0], "zookeeper."+key+": "+difference.message) ||
			!strings.HasSuffix(warnings[1], "ignored: initLimit") {
			t.Errorf("%s: %q, %v", key, warnings, err)
		}
		if difference.harmlessValues == "" {
			continue
		}
		if _, warnings, err = fill(t, nil, nil, "", key+"="+difference.harmlessValues+"\n"); err != nil ||
			len(warnings) != 1 || !strings.HasSuffix(warnings[0], "ignored: "+key) {
			t.Errorf("%s as it is here: %q, %v", key, warnings, err)
		}
	}
}

// TestLongTicks: sessions may last for 20 ticks, and never for less than the default.
func TestLongTicks(t *testing.T) {
	for _, c := range []struct {
		args []string
		zoo  string
		want time.Duration
	}{
		{nil, "tickTime=2000", 3 * time.Minute},
		{nil, "tickTime=30000", 10 * time.Minute},
		{nil, "tickTime=30000\nmaxSessionTimeout=-1", 10 * time.Minute},
		{nil, "tickTime=30000\nmaxSessionTimeout=60000", time.Minute},
		{[]string{"--tick-time=1m"}, "", 20 * time.Minute},
		{[]string{"--tick-time=3h"}, "", 24 * time.Hour},
	} {
		if o, _, err := fill(t, c.args, nil, "", c.zoo); err != nil || o.MaxSessionTimeout != c.want {
			t.Errorf("%q %q: %v, want %v, %v", c.args, c.zoo, o.MaxSessionTimeout, c.want, err)
		}
	}
}

// The admin address is on loopback unless told otherwise.
func TestAdminAddress(t *testing.T) {
	for given, want := range map[string]string{
		":8080": "127.0.0.1:8080", "127.0.0.1:8080": "127.0.0.1:8080", "0.0.0.0:8080": "0.0.0.0:8080", "[::]:8080": "[::]:8080", "[::1]:8080": "[::1]:8080", "": "",
	} {
		o := Options{AdminListen: given}
		if got := o.AdminAddress(); got != want {
			t.Errorf("%q: %q, want %q", given, got, want)
		}
	}
}

func TestBadValues(t *testing.T) {
	cases := []struct {
		name      string
		args      []string
		env       map[string]string
		yaml, zoo string
		want      string
	}{
		{name: "address", args: []string{"--listen=2181"}, want: `--listen "2181" is not host:port`},
		{name: "no address", args: []string{"--listen="}, want: "--listen is empty"},
		{name: "pprof", args: []string{"--pprof"}, want: "--admin-listen"},
		{name: "admin", args: []string{"--admin-listen=nowhere"}, want: "--admin-listen"},
		{name: "sample", args: []string{"--trace-sample=2"}, want: "--trace-sample 2 must be between 0 and 1"},
		{name: "traces", args: []string{"--trace-endpoint=127.0.0.1:4317"}, want: "--trace-endpoint is not the URL"},
		{name: "traces with a password", args: []string{"--trace-endpoint=http://user:hunter2@127.0.0.1:4317"}, want: "OTEL_EXPORTER_OTLP_HEADERS"},
		{name: "port range", args: []string{"--listen=:70000"}, want: "is not host:port"},
		{name: "endpoint", args: []string{"--etcd-endpoints=http://a"}, want: "--etcd-endpoints"},
		{name: "tls without etcd", args: []string{"--etcd-cacert=x"}, want: "need --etcd-endpoints"},
		{name: "cert without key", args: []string{"--etcd-endpoints=a:1", "--etcd-cert=x"}, want: "go together"},
		{name: "peer url", args: []string{"--listen-peer=10.0.0.1:2380"}, want: "is not a URL"},
		{name: "peer port", args: []string{"--listen-peer=http://10.0.0.1:1"}, want: "--members hquorum=10.0.0.1:1"},
		{name: "peer key", args: []string{"--listen-peer=https://10.0.0.1:2380", "--peer-cert=x"}, want: "--peer-cert and --peer-key go together"},
		{name: "member of an external etcd",
			args: []string{"--etcd-endpoints=a:1", "--listen-peer=http://10.0.0.1:2380"},
			want: "are for the embedded etcd"},
		{name: "quota", args: []string{"--etcd-quota=1000"}, want: "--etcd-quota 1000 is too small"},
		{name: "prefix", args: []string{"--prefix=x"}, want: "--prefix"},
		{name: "max below min", args: []string{"--max-session-timeout=1s"}, want: "shorter than the minimum of 4s"},
		{name: "digest", args: []string{"--super-digest=super:hunter2"}, want: "--super-digest must be"},
		{name: "level", args: []string{"--log-level=loud"}, want: "--log-level"},
		{name: "parent", args: []string{"--znode-parent=hbase"}, want: `--znode-parent "hbase" is not the path`},
		{name: "parent with a slash", args: []string{"--znode-parent=/hbase,/other/"}, want: `--znode-parent "/other/"`},
		{name: "departures", args: []string{"--keep-departures=-1s"}, want: "--keep-departures -1s is too small: at least 0s"},
		{name: "env", env: map[string]string{"HQUORUM_TICK_TIME": "soon"}, want: `HQUORUM_TICK_TIME: "soon" is neither`},
		{name: "yaml value", yaml: "tick-time: soon", want: `h.yaml:1: tick-time: "soon" is neither`},
		{name: "yaml name", yaml: "lisen: :1", want: `unknown option "lisen"`},
		{name: "yaml names a zoo.cfg", yaml: "zoo-cfg: zoo.cfg", want: "h.yaml:1: zoo-cfg has no effect in this file"},
		{name: "yaml names another file", yaml: "config: other.yaml", want: "config has no effect in this file"},
		{name: "second yaml document", yaml: "---\nprefix: /a/\n---\nguard: true\n", want: ":4: a second document begins"},
		{name: "yaml twice", yaml: "prefix: /a/\nprefix: /b/", want: "prefix is set twice"},
		{name: "yaml shape", yaml: "- a", want: "a mapping of options"},
		{name: "yaml nested", yaml: "listen: {a: b}", want: "takes a plain value or a list"},
		{name: "zoo value", zoo: "tickTime=soon", want: `zoo.cfg: tickTime: "soon" is neither`},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			_, _, err := fill(t, c.args, c.env, c.yaml, c.zoo)
			if err == nil || !strings.Contains(err.Error(), c.want) {
				t.Fatalf("got %v, want %q", err, c.want)
			}
			if strings.Contains(err.Error(), "\n") {
				t.Errorf("more than one line: %q", err)
			}
			if strings.Contains(err.Error(), "hunter2") {
				t.Errorf("a secret in an error: %v", err)
			}
		})
	}
}

// TestEmptyFiles: what a failed export leaves is no error, and not what was meant.
func TestEmptyFiles(t *testing.T) {
	_, warnings, err := fill(t, nil, nil, "# nothing yet\n", "\n")
	if err != nil || len(warnings) != 2 || !strings.HasSuffix(warnings[0], "h.yaml: there are no settings in it") || !strings.HasSuffix(warnings[1], "zoo.cfg: there are no settings in it") {
		t.Errorf("%q, %v", warnings, err)
	}
}

func TestMissingFiles(t *testing.T) {
	for _, s := range []Sources{{File: "/nowhere/h.yaml"}, {ZooCfg: "/nowhere/zoo.cfg"}} {
		s.Getenv = func(string) (string, bool) { return "", false }
		set := pflag.NewFlagSet("", pflag.ContinueOnError)
		new(Options).Register(set)
		if _, err := s.Fill(set); err == nil || !strings.Contains(err.Error(), "/nowhere/") {
			t.Errorf("%+v: %v", s, err)
		}
	}
}

func TestEffectiveHidesSecretsAndReadsBack(t *testing.T) {
	var o Options
	set := pflag.NewFlagSet("", pflag.ContinueOnError)
	o.Register(set)
	if err := set.Parse([]string{"--etcd-password=hunter2", "--listen=:1,:2", "--tick-time=1500"}); err != nil {
		t.Fatal(err)
	}
	settings := Effective(set)
	found := map[string]string{}
	for _, s := range settings {
		found[s.Name] = s.Value
		if said := s.Name == "etcd-password" || s.Name == "listen" || s.Name == "tick-time"; s.Default == said {
			t.Errorf("%+v", s)
		}
	}
	if found["etcd-password"] != "(hidden)" || found["super-digest"] != "" || found["listen"] != ":1,:2" || found["tick-time"] != "1.5s" {
		t.Errorf("got %v", found)
	}
	text, _, err := YAML(settings)
	if err != nil {
		t.Fatal(err)
	}
	again, _, err := fill(t, nil, nil, string(text), "")
	if err != nil {
		t.Fatalf("%v in\n%s", err, text)
	}
	if again.TickTime != o.TickTime || len(again.Listen) != 2 || again.External.Password != "" {
		t.Errorf("read back %+v", again)
	}
}
