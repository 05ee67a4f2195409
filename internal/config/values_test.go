package config

import (
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/base/input"
)

// TestTypedValues checks that a value means the same in every source.
func TestTypedValues(t *testing.T) {
	home := t.TempDir()
	t.Setenv("HOME", home)
	for _, c := range []struct {
		option, typed string
		is            func(o *Options) bool
	}{
		{"guard", "yes", func(o *Options) bool { return o.Guard }},
		{"guard", "On", func(o *Options) bool { return o.Guard }},
		{"extended-types", "no", func(o *Options) bool { return !o.ExtendedTypes }},
		{"etcd-quota", "4GiB", func(o *Options) bool { return o.EtcdQuota == 4<<30 }},
		{"etcd-quota", "4 GB", func(o *Options) bool { return o.EtcdQuota == 4e9 }},
		{"etcd-quota", "1.5Gi", func(o *Options) bool { return o.EtcdQuota == 3<<29 }},
		{"jute-maxbuffer", "0xfffff", func(o *Options) bool { return o.GivenMaxBuffer() == 0xfffff }},
		{"max-cnxns", "1", func(o *Options) bool { return o.GivenMaxBuffer() == 0 }},
		{"jute-maxbuffer", "4MiB", func(o *Options) bool { return o.MaxBuffer == 4<<20 }},
		{"jute-maxbuffer", "0x100000", func(o *Options) bool { return o.MaxBuffer == 1<<20 }},
		{"keep-departures", "7d", func(o *Options) bool { return o.KeepDepartures == 7*24*time.Hour }},
		{"keep-departures", "1d12h", func(o *Options) bool { return o.KeepDepartures == 36*time.Hour }},
		{"keep-departures", "2592000000", func(o *Options) bool { return o.KeepDepartures == 30*24*time.Hour }},
		{"keep-departures", "1.5h", func(o *Options) bool { return o.KeepDepartures == 90*time.Minute }},
		{"max-session-timeout", "90 s", func(o *Options) bool { return o.MaxSessionTimeout == 90*time.Second }},
		{"trace-sample", "1%", func(o *Options) bool { return o.TraceSample == 0.01 }},
		{"log-level", "WARN", func(o *Options) bool { return o.LogLevel == "warn" }},
		{"max-client-cnxns", "0300", func(o *Options) bool { return o.MaxClientCnxns == 300 }},
		{"max-client-cnxns", " 100 ", func(o *Options) bool { return o.MaxClientCnxns == 100 }},
		{"listen", ":1, :2,", func(o *Options) bool { return slices.Equal(o.Listen, []string{":1", ":2"}) }},
		{"listen", ":1,\n:2\n", func(o *Options) bool { return slices.Equal(o.Listen, []string{":1", ":2"}) }},
		{"data-dir", "~/data", func(o *Options) bool { return o.DataDir == filepath.Join(home, "data") }},
		{"data-dir", `"/srv/zk"`, func(o *Options) bool { return o.DataDir == "/srv/zk" }},
		{"etcd-password", " hunter2 \n", func(o *Options) bool { return o.External.Password == " hunter2 " }},
		{"sasl-users", "ann=a , bob=b \n", func(o *Options) bool { return slices.Equal(o.SASL.UserList, []string{"ann=a ", "bob=b "}) }},
		{"sasl-users", "ann=a b, bob=c", func(o *Options) bool { return slices.Equal(o.SASL.UserList, []string{"ann=a b", "bob=c"}) }},
	} {
		for name, fill := range map[string]func() (*Options, []string, error){
			"flag": func() (*Options, []string, error) {
				return fill(t, []string{"--" + c.option + "=" + c.typed}, nil, "", "")
			},
			"variable": func() (*Options, []string, error) {
				return fill(t, nil, map[string]string{input.EnvName(c.option): c.typed}, "", "")
			},
			"YAML": func() (*Options, []string, error) { return fill(t, nil, nil, c.option+": "+strconv.Quote(c.typed), "") },
		} {
			if o, _, err := fill(); err != nil || !c.is(o) {
				t.Errorf("%s %q by %s: %v", c.option, c.typed, name, err)
			}
		}
	}
}

// TestInvalidValuesAreRefused checks that an error names the option and its valid values, and contains no secret.
func TestInvalidValuesAreRefused(t *testing.T) {
	for yaml, want := range map[string]string{
		"guard: maybe":                    `guard: "maybe" is neither true nor false`,
		"guard:":                          `guard: "" is neither true nor false`,
		"max-client-cnxns: none":          `max-client-cnxns: "none" is not a whole number, such as 60`,
		"etcd-quota: 8G":                  `etcd-quota: "8G" is not a size, such as 8589934592, 8GiB`,
		"trace-sample: few":               `trace-sample: "few" is not a fraction, such as 0.01 or 1%`,
		"trace-sample: .nan":              "trace-sample",
		"trace-sample: nan":               "trace-sample",
		"tick-time: soon":                 `tick-time: "soon" is neither a duration`,
		"keep-departures: 99999999999d":   "keep-departures",
		"guard: yes\nlisten: [::1]:2181":  "h.yaml: yaml: line ",
		"4lw-whitelist: *\nguard: yes":    "h.yaml: yaml: did not find expected alphabetic",
		"listen: [a,\n  b]\nname: @a":     "h.yaml: yaml: line 3: found character that cannot start any token",
		"listen: ::1:2181":                `--listen "::1:2181" is not host:port; put an IPv6 address in brackets`,
		"data-dir: ~":                     "--data-dir is empty",
		"data-dir: null":                  "--data-dir is empty",
		"data-dir: ~ann/data":             `data-dir: "~ann/data": write the whole path`,
		"sasl-users: 'ann = hunter2'":     "--sasl-users: an entry is not name=password",
		"sasl-users: 'ann=\"hunter2\",b'": "sasl-users: quotes go around a whole item",
	} {
		_, _, err := fill(t, nil, nil, yaml, "")
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("%s: %v, want %q", yaml, err, want)
		}
	}
}

// TestExistingPathIsNotExpanded checks that an existing directory whose name begins with ~ is used as it is, because it
// may hold the data.
func TestExistingPathIsNotExpanded(t *testing.T) {
	t.Chdir(t.TempDir())
	if err := os.MkdirAll("~/data", 0o700); err != nil {
		t.Fatal(err)
	}
	if path, err := Path("~/data"); path != "~/data" || err != nil {
		t.Errorf("%q, %v", path, err)
	}
}

// TestFlagsWorkWithPflagGetters checks that pflag's getters work for the flags that Register declares.
func TestFlagsWorkWithPflagGetters(t *testing.T) {
	fs := pflag.NewFlagSet("", pflag.ContinueOnError)
	new(Options).Register(fs)
	if err := fs.Parse([]string{"--guard", "--listen=:1", "--listen=:2", "--max-cnxns=7", "--etcd-quota=1GiB"}); err != nil {
		t.Fatal(err)
	}
	guard, err1 := fs.GetBool("guard")
	listen, err2 := fs.GetStringSlice("listen")
	none, err3 := fs.GetStringSlice("listen-tls")
	most, err4 := fs.GetInt("max-cnxns")
	if quota, err := fs.GetInt64("etcd-quota"); quota != 1<<30 || err != nil {
		t.Error(quota, err)
	}
	if err1 != nil || err2 != nil || err3 != nil || err4 != nil || !guard || !slices.Equal(listen, []string{":1", ":2"}) || len(none) != 0 || most != 7 {
		t.Error(guard, err1, listen, err2, none, err3, most, err4)
	}
	if usage := fs.FlagUsages(); strings.Contains(usage, "[]") || !strings.Contains(usage, "--listen strings") {
		t.Error(usage)
	}
}
