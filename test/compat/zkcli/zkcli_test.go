package zkcli

import (
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// TestZkCli compares all there is to compare, with one ZooKeeper.
func TestZkCli(t *testing.T) {
	suite.In(t, suite.Compat)
	s := set(t)
	t.Run("reads", s.reads)
	t.Run("writes", s.writes)
	t.Run("refusals", s.refusals)
	t.Run("exit codes", s.exits)
	t.Run("quotas of ours count there", s.quotas)
}

// furniture is written by ours, for both to read.
const furniture = `
create /read "two words"
create /read/empty ""
create /read/null
create /read/ünïcödé →
create -s /read/n- 1
create -s /read/n- 2
create /read/deep
create /read/deep/deeper
create /read/deep/deeper/deepest x
create /read/acl x world:anyone:rca,ip:10.0.0.1:cdrwa,digest:me:aGFzaA==:w
create -c /read/container
create -t 3600000 /read/ttl x
set /read/deep 1
set /read/deep 2
setAcl /read/deep world:anyone:cdrwa
setquota -n 100 /read
setquota -B 12345 /read
`

const reading = `
ls /
ls /read
ls -s /read
ls -R /read
ls -R /zookeeper
stat /read
stat /read/deep
get /read
get -s /read
get -s /read/deep
get /read/empty
get /read/null
get /read/ünïcödé
get -b /read
get -b /read/null
get -x /read
get -x /read/ünïcödé
get -sx /read
get -s -b /read/n-0000000003
getAcl /read
getAcl -s /read/acl
getAllChildrenNumber /read
getAllChildrenNumber /
getEphemerals
getEphemerals /read
listquota /read
whoami
addauth digest me:secret
whoami
sync /read
config
stat -w /read
get -w /read
printwatches
history
redo 5
`

func (s *stage) reads(t *testing.T) {
	if made := s.ours(t, s.zookeeper.Addr(), furniture); made.code != 0 {
		t.Fatalf("furnishing: %q", made.err)
	}
	ours, theirs := s.ours(t, s.zookeeper.Addr(), reading), s.theirs(t, reading)
	_, mine := events(ours.out)
	_, want := events(theirs.out)
	equal(t, "reading", mine, want)
	if len(want) < 150 {
		t.Errorf("only %d lines were compared", len(want))
	}
	equal(t, "reading, stderr", without(ours.err, "this quorum keeps no"), theirs.err)
	if gone := s.ours(t, s.zookeeper.Addr(), "delquota /read\ndeleteall /read\n"); gone.code != 0 {
		t.Errorf("tidying: %q", gone.err)
	}
}

const writing = `
create /write data
create -e /write/e x
create -s /write/s- x
create -e -s /write/es- x
create -s -e /write/es-
create -c /write/c
create -t 100000 /write/t x
create -s -t 100000 /write/ts- x
create /write/acl x world:anyone:cdrwa,ip:127.0.0.1:r
ls -R /write
getEphemerals /write/es-0000000002
stat /write/e
set /write new
set -s /write newer
set -s -v 2 /write newest
set -s -b /write bmV3ZXN0IQ==
get -s /write
setAcl -s /write world:anyone:cdrwa,ip:127.0.0.1:rw
getAcl /write
setAcl -R /write/c world:anyone:cdrwa
setAcl -s -v 1 /write world:anyone:cdrwa
setquota -n 3 /write
listquota /write
setquota -b 1 /write
setquota -N 1000 /write
setquota -B 100000 /write
listquota /write
delquota -b /write
delquota -N /write
listquota /write
delquota /write
delquota /write
ls /zookeeper/quota
get -w /write
set /write a
stat -w /write/later
create /write/later
ls -w /write
create /write/later2
addWatch /write/later2
create /write/later2/a
set /write/later2/a x
addWatch -m PERSISTENT /write/later
set /write/later y
create /write/later/b
delete -v 1 /write/later2/a
delete /write/later2
deleteall /write -b 2
ls /
` + flush

// flush gives zkCli's other thread time to print the last events.
const flush = "sync /\nsync /\nsync /\nsync /\nsync /\nsync /\nsync /\nsync /\n"

func (s *stage) writes(t *testing.T) {
	ours, theirs := s.ours(t, s.zookeeper.Addr(), writing), s.theirs(t, writing)
	mine, myRest := events(masked(ours.out))
	want, rest := events(masked(theirs.out))
	equal(t, "writing", without(myRest, "Created "), rest)
	equal(t, "created", beginning(myRest, "Created "), beginning(theirs.err, "Created "))
	equal(t, "events", mine, want)
	if len(want) < 8 || len(rest) < 100 {
		t.Errorf("only %d events and %d lines were compared", len(want), len(rest))
	}
	alike(t, ours.err, without(theirs.err, "Created "))

	there, thereRest := events(masked(s.ours(t, s.hquorum.Addr(), writing).out))
	equal(t, "at an hquorum", unlisted(thereRest), unlisted(myRest))
	slices.Sort(there)
	slices.Sort(mine)
	equal(t, "events at an hquorum", there, mine)
}

// unlisted leaves out what is in the root, which others wrote to, too.
func unlisted(all []string) []string { return without(all, "[read,", "[zookeeper") }

// refusing are commands that both refuse, by a line that begins alike.
const refusing = `
get /nope
stat /nope
ls /nope
getAcl /nope
set /nope x
delete /nope
create /nope/child
create ROOT
create ROOT/child x
create ROOT
delete ROOT
set -v 7 ROOT x
delete -v 7 ROOT/child
setAcl -v 7 ROOT world:anyone:cdrwa
setAcl ROOT nobody:x:r
create -e ROOT/e
create ROOT/e/child
create -c -s ROOT/x
create -t 5 -e ROOT/x
create -t 5 -c ROOT/x
create -t 0 ROOT/x
create -t -9 ROOT/x
create ROOT/secret x ip:10.1.2.3:r
get ROOT/secret
set ROOT/secret x
setquota -n 5 ROOT
setquota -n 5 ROOT/child
delquota ROOT
setquota -n 5 ROOT/child
setquota -n 5 ROOT
setquota -n 5 /zookeeper/quota/x
listquota /nope
redo 999
deleteall ROOT
`

func (s *stage) refusals(t *testing.T) {
	below := func(root string) string { return strings.ReplaceAll(refusing, "ROOT", root) }
	theirs := without(s.theirs(t, below("/theirs")).err, "Created ", "absolute path is ")
	ours := s.ours(t, s.zookeeper.Addr(), below("/ours")).err
	for i := range ours {
		ours[i] = strings.ReplaceAll(ours[i], "/ours", "/theirs")
	}
	alike(t, without(ours, "absolute path is "), theirs)
	if len(theirs) < 25 {
		t.Errorf("only %d refusals were compared", len(theirs))
	}
}

// alike compares lines on stderr: where theirs is an error, ours begins so behind the
// number of the line.
func alike(t *testing.T, ours, theirs []string) {
	t.Helper()
	if len(ours) != len(theirs) {
		t.Fatalf("%d and %d lines\nours:\n%s\ntheirs:\n%s", len(ours), len(theirs), strings.Join(ours, "\n"), strings.Join(theirs, "\n"))
	}
	for i, want := range theirs {
		_, text, _ := strings.Cut(ours[i], ": ")
		if ours[i] != want && (!strings.HasPrefix(ours[i], "line ") || !strings.HasPrefix(text, want)) {
			t.Errorf("%q does not begin as %q", ours[i], want)
		}
	}
}

func (s *stage) exits(t *testing.T) {
	for _, command := range []string{"ls /", "get /nope", "nonsense", "delete /zookeeper"} {
		words := strings.Fields(command)
		ours, theirs := s.ours(t, s.zookeeper.Addr(), "", words...), s.theirs(t, "", words...)
		if ours.code != theirs.code {
			t.Errorf("%s: %d, want %d (%q, %q)", command, ours.code, theirs.code, ours.err, theirs.err)
		}
	}
}

// quotas: ZooKeeper counts what is below a quota that ours made.
func (s *stage) quotas(t *testing.T) {
	if made := s.ours(t, s.zookeeper.Addr(), "create /q xx\ncreate /q/a xxx\nsetquota -n 50 /q\ncreate /q/b\n"); made.code != 0 {
		t.Fatalf("furnishing: %q", made.err)
	}
	want := []string{"Output quota for /q count=50,bytes=-1=;byteHardLimit=-1;countHardLimit=-1", "Output stat for /q count=3,bytes=5"}
	_, got := events(s.theirs(t, "", "listquota", "/q").out)
	equal(t, "listquota", got, want)

	// And zkCli finds no difference between a ZooKeeper and an hquorum.
	at, here := s.theirs(t, keeping), s.theirsAt(t, s.hquorum.Addr(), keeping)
	equal(t, "zkCli at an hquorum", masked(here.out), masked(at.out))
	equal(t, "zkCli at an hquorum, stderr", here.err, at.err)
	if refused := beginning(at.err, "Quota has exceeded : /kept"); len(refused) != 4 || len(at.out) < 20 {
		t.Errorf("%d were refused: %q", len(refused), at.err)
	}
}

// keeping goes beyond the limits of a quota.
const keeping = `
create /kept 12345
create /kept/a 12345
setquota -n 1 /kept
setquota -N 3 /kept
listquota /kept
create /kept/b 12345
create /kept/c x
create -e /kept/e x
listquota /kept
setquota -B 16 /kept
set /kept/a 123456
set /kept/a 1234567
delete /kept/b
create /kept/b 12345678
create /kept/b 12345
listquota /kept
delquota -N /kept
create /kept/c
listquota /kept
get /zookeeper/quota/kept/zookeeper_limits
get /zookeeper/quota/kept/zookeeper_stats
stat /kept
delquota /kept
create /kept/d 1234567890
listquota /kept
ls -R /zookeeper/quota/kept
deleteall /kept
`
