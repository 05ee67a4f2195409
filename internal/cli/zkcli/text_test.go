package zkcli

import (
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/zkserver/quota"
	"github.com/hquorum/hquorum/shim/znode"
)

func TestSplit(t *testing.T) {
	for line, want := range map[string][]string{
		"":                            nil,
		"  ls  -R\t/a ":               {"ls", "-R", "/a"},
		`set /a "two words"`:          {"set", "/a", "two words"},
		`set /a 'it "is"' ""`:         {"set", "/a", `it "is"`, ""},
		`set /a {"k":1}`:              {"set", "/a", `{"k":1}`},
		`set /a "x"y`:                 {"set", "/a", "x", "y"},
		`create /a it's world:anyone`: {"create", "/a", "it's", "world:anyone"},
	} {
		if got, err := split(line); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %q %v, want %q", line, got, err, want)
		}
	}
	if got, err := split(`get "/a`); err == nil {
		t.Errorf("an open quote: %q", got)
	}
}

func TestParseACL(t *testing.T) {
	acl := func(perms znode.Perms, scheme, id string) znode.ACL {
		return znode.ACL{Perms: perms, ID: znode.ID{Scheme: scheme, ID: id}}
	}
	for text, want := range map[string][]znode.ACL{
		"world:anyone:cdrwa":                 {acl(znode.All, "world", "anyone")},
		"auth::r":                            {acl(znode.Read, "auth", "")},
		"world:anyone:":                      {acl(0, "world", "anyone")},
		"digest:u:p=:rw,ip:fe80::1:c":        {acl(znode.Read|znode.Write, "digest", "u:p="), acl(znode.Create, "ip", "fe80::1")},
		"x509:CN=a,O=b:ra,sasl:hbase/h@R:cd": {acl(znode.Read|znode.Admin, "x509", "CN=a,O=b"), acl(znode.Create|znode.Delete, "sasl", "hbase/h@R")},
		"world:anyone:r,":                    {acl(znode.Read, "world", "anyone")},
	} {
		if got, err := parseACL(text); err != nil || !slices.Equal(got, want) {
			t.Errorf("%q: %v %v, want %v", text, got, err, want)
		}
	}
	for _, text := range []string{"", "world", "world:anyone", "world:anyone:x", "world:anyone:r,ip", "a,b,c", ",world"} {
		if got, err := parseACL(text); err == nil {
			t.Errorf("%q: %v", text, got)
		}
	}
}

func TestTrack(t *testing.T) {
	for text, want := range map[string]string{
		"count=5,bytes=-1": "count=5,bytes=-1", // ZooKeeper 3.4 to 3.6
		"count=-1,bytes=7=;byteHardLimit=-1;countHardLimit=9": "count=-1,bytes=7=;byteHardLimit=-1;countHardLimit=9",
		"bytes=3":              "count=-1,bytes=3",
		"count=,bytes=":        "count=-1,bytes=-1",
		"count=1,bytes=2=;z=3": "count=1,bytes=2=;z=3", // what is not known stays
	} {
		said, err := quota.Parse([]byte(text))
		if got := track(said); err != nil || got.String() != want {
			t.Errorf("%q: %q %v, want %q", text, got, err, want)
		}
	}
	for _, text := range []string{"x", "count=many", "count"} {
		if got, err := quota.Parse([]byte(text)); err == nil {
			t.Errorf("%q is %v", text, got)
		}
	}
}

func TestDump(t *testing.T) {
	want := strings.TrimPrefix(`
         +-------------------------------------------------+
         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |
+--------+-------------------------------------------------+----------------+
|00000000| 30 31 32 33 34 35 36 37 38 39 41 42 43 44 45 46 |0123456789ABCDEF|
|00000010| 00 7e 7f ff                                     |.~..            |
+--------+-------------------------------------------------+----------------+`, "\n")
	if got := dump([]byte("0123456789ABCDEF\x00~\x7f\xff")); got != want {
		t.Errorf("got\n%s\nwant\n%s", got, want)
	}
	if got := dump(nil); got != "" {
		t.Errorf("nothing is %q", got)
	}
}

func TestText(t *testing.T) {
	for data, want := range map[string]bool{"": true, "a b\n\tc": true, "ä→": true, "\x1b[2J": false, "a\x00": false, "\xff": false, "\u202ex": false} {
		if isText([]byte(data)) != want {
			t.Errorf("%q is text: %v", data, !want)
		}
	}
}

func TestModes(t *testing.T) {
	refused := 0
	seen := map[znode.CreateMode]bool{}
	for bits := range 16 {
		e, s, c, ttl := bits&1 != 0, bits&2 != 0, bits&4 != 0, bits&8 != 0
		mode, err := modeOf(e, s, c, ttl, 1)
		if err != nil {
			refused++
			continue
		}
		seen[mode] = true
		if mode.Ephemeral() != e || mode.Sequential() != s || (mode == znode.ModeContainer) != c || mode.TTL() != ttl {
			t.Errorf("e %v s %v c %v t %v is %v", e, s, c, ttl, mode)
		}
	}
	if len(seen) != 7 || refused != 9 {
		t.Errorf("%d modes, %d refused", len(seen), refused)
	}
	for _, ttl := range []int64{0, -1, znode.MaxTTL + 1} {
		if _, err := modeOf(false, false, false, true, ttl); err == nil {
			t.Errorf("a time to live of %d is taken", ttl)
		}
	}
}

func TestFitting(t *testing.T) {
	short := slices.Repeat([]znode.Path{"/a"}, 10)
	long := slices.Repeat([]znode.Path{znode.Path("/" + strings.Repeat("x", maxBatch/2))}, 3)
	for _, c := range []struct {
		paths []znode.Path
		batch int
		want  int
	}{{short, 4, 4}, {short, 100, 10}, {short, 0, 1}, {short, -1, 1}, {long, 1000, 1}} {
		if got := batchSize(c.paths, c.batch); got != c.want {
			t.Errorf("%d of %d in batches of %d, want %d", got, len(c.paths), c.batch, c.want)
		}
	}
}

// TestVerbs: commands have names of their own, and options that do not clash, which
// pflag says by a panic.
func TestVerbs(t *testing.T) {
	seen := map[string]bool{}
	for _, v := range verbs() {
		if seen[v.name] || suggestions[v.name] != "" {
			t.Errorf("%s is there twice", v.name)
		}
		seen[v.name] = true
		if v.short == "" || v.least > v.most || v.do == nil || !strings.Contains(v.help(), v.line()) {
			t.Errorf("%s is not complete", v.name)
		}
	}
	// Those of ZooKeeper 3.9's help; reconfig is told about, exit and ? are not commands.
	for _, name := range strings.Fields(`addWatch addauth close config connect create delete deleteall delquota get getAcl getAllChildrenNumber
		getEphemerals history listquota ls printwatches quit redo removewatches set setAcl setquota stat sync version whoami`) {
		if !seen[name] {
			t.Errorf("%s is missing", name)
		}
	}
}
