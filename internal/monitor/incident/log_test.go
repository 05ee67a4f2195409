package incident

import (
	"bytes"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

const week = 7 * 24 * time.Hour

// logFixture plays a doctor that writes to a FindingLog.
type logFixture struct {
	*testing.T
	*FindingLog
	began time.Time
}

func withLog(t *testing.T, size int64, test func(*logFixture)) {
	synctest.Test(t, func(t *testing.T) {
		d := &logFixture{t, NewFindingLog(LogOptions{Dir: t.TempDir(), Age: week, Size: size}), time.Now()}
		test(d)
		d.writer.close()
	})
}

func (d *logFixture) must(err error) {
	d.Helper()
	if err != nil {
		d.Fatal(err)
	}
}

func finding(subject string) []doctor.Anomaly {
	return []doctor.Anomaly{{Rule: "A5", Subject: subject, Severity: doctor.Critical, Since: time.Now()}}
}

// see records an evaluation, and lets it last.
func (d *logFixture) see(lasts time.Duration, found, resolved []doctor.Anomaly) {
	x := Evaluation{Cluster: "/hbase", At: time.Now(), Expires: time.Now().Add(lasts), Resolved: resolved}
	x.State, x.Found = "healthy", found
	if len(found) > 0 {
		x.State = "critical"
	}
	d.Record(x)
	time.Sleep(lasts)
	_ = d.flush(d.Context()) // the tests read the files
}

func (d *logFixture) outage(found []doctor.Anomaly) {
	d.see(time.Second, found, nil)
	d.see(time.Second, nil, found)
}

// kill replaces the FindingLog without a last flush.
func (d *logFixture) kill(down time.Duration) {
	d.writer.close()
	time.Sleep(down)
	d.FindingLog = NewFindingLog(d.o)
}

func (d *logFixture) record() *LogRecord {
	r := NewFindingLog(d.o).Read(d.began, time.Now())["/hbase"]
	return &r
}

func (d *logFixture) expect(want string) {
	d.Helper()
	var got []string
	for _, p := range d.record().Ended {
		got = append(got, fmt.Sprint(p.Subject, " ", p.Over.Sub(p.Since), map[bool]string{true: "+"}[p.Unseen]))
	}
	if strings.Join(got, ", ") != want {
		d.Errorf("got the problems %q; want %q", got, want)
	}
}

func (d *logFixture) files() []file {
	all, err := files(filepath.Join(d.o.Dir, folder))
	d.must(err)
	return all
}

func TestProblemAcrossAKill(t *testing.T) {
	for down, want := range map[time.Duration]string{time.Minute: "a 2m1s", time.Hour: "a 1m0s+, a 1s"} {
		withLog(t, 1<<20, func(d *logFixture) {
			d.see(time.Minute, finding("a"), nil)
			killed := time.Now()
			d.kill(down)
			d.outage(finding("a"))
			d.expect(want)
			if r := d.record(); !r.Watched(d.began, killed) || r.Watched(d.began, killed.Add(time.Second)) {
				d.Errorf("got %v; want the watch to end at %v", r.Verdicts, killed)
			}
		})
	}
}

func TestDoctorThatSeesNothingWatchesNothing(t *testing.T) {
	for _, away := range []bool{true, false} {
		withLog(t, 1<<20, func(d *logFixture) {
			x := Evaluation{Cluster: "/hbase", At: d.began, Expires: d.began.Add(time.Minute)}
			x.State = "healthy"
			d.Record(x)
			if away {
				d.Interrupt(d.began)
			} else {
				time.Sleep(time.Minute)
			}
			time.Sleep(time.Second)
			if got := d.Read(d.began, time.Now())["/hbase"].Verdicts; len(got) > 0 {
				d.Errorf("away is %t: got %v; want no verdict", away, got)
			}
		})
	}
}

func TestFindingsAreKeptAsLongAsTheHistory(t *testing.T) {
	withLog(t, 1<<20, func(d *logFixture) {
		d.outage(finding("a"))
		for _, want := range []string{"a 1s", ""} {
			for range 7*24 - 1 {
				d.see(time.Hour, nil, nil)
			}
			d.expect(want)
		}
		if r := d.record(); !r.Watched(time.Now().Add(-week), time.Now()) {
			d.Errorf("got %v; want the whole last week", r.Verdicts)
		}
	})
}

func TestFloodsStayWithinTheSize(t *testing.T) {
	const size = 64 << 10
	for _, servers := range []int{0, 1000} {
		withLog(t, size, func(d *logFixture) {
			for n := range 200 {
				found := finding(fmt.Sprint(n))
				found[0].Instances = make([]doctor.Instance, servers)
				d.outage(found)
				var used int64
				for _, f := range d.files() {
					used += f.size
				}
				if used > size {
					d.Fatalf("got %d bytes after %d findings; want at most %d", used, n, size)
				}
			}
			if r := d.record(); r.Ended[len(r.Ended)-1].Subject != "199" || r.Watched(d.began, d.began) {
				d.Errorf("got %v; want the latest findings, and no claim about the first", r.Verdicts)
			}
		})
	}
}

func TestManyOpenFindingsAreWrittenOnce(t *testing.T) {
	const size = 256 << 10
	withLog(t, size, func(d *logFixture) {
		d.outage(finding("earlier"))
		var found []doctor.Anomaly
		for n := range size / 3 / 1200 {
			found = append(found, finding(fmt.Sprint(n))...)
			found[n].Message = strings.Repeat("x", 1000)
		}
		for range 30 {
			d.see(time.Second, found, nil)
		}
		if r := d.record(); len(r.Ended) == 0 || r.Ended[0].Subject != "earlier" || len(d.files()) != 2 {
			d.Errorf("got the files %v; want two, which still have the earlier finding", d.files())
		}
	})
}

func TestCountingMessageIsRarelyWritten(t *testing.T) {
	withLog(t, 1<<20, func(d *logFixture) {
		found := finding("a")
		for n := range 600 {
			found[0].Message = fmt.Sprintf("%03d s", n)
			d.see(time.Second, found, nil)
		}
		last := d.Read(d.began, time.Now().Add(-time.Second))["/hbase"].Found[0]
		if size := d.files()[0].size; size > 10_000 || last.Message < "539" || last.Explanation == "" {
			d.Errorf("got %d bytes and %+v; want few lines, a recent message and an explanation", size, last)
		}
	})
}

func TestDamageCostsOnlyItsLines(t *testing.T) {
	withLog(t, 1<<20, func(d *logFixture) {
		for n := range 5 {
			d.outage(finding(fmt.Sprint(n)))
		}
		d.kill(time.Hour)
		d.outage(finding("later"))
		path := d.files()[0].path
		whole, err := os.ReadFile(path)
		d.must(err)
		recordOf := func(content ...[]byte) string {
			d.must(os.WriteFile(path, bytes.Join(content, nil), 0o600))
			return fmt.Sprint(d.record())
		}
		random := rand.New(rand.NewPCG(1, 2))
		for range 50 {
			at := random.IntN(len(whole) - 1)
			first, end := bytes.LastIndexByte(whole[:at], '\n')+1, at+2+bytes.IndexByte(whole[at+1:], '\n')
			if got, want := recordOf(whole[:at]), recordOf(whole[:first]); got != want {
				d.Fatalf("torn at %d: got %s; want %s", at, got, want)
			}
			got, want := recordOf(whole[:at], []byte{whole[at] ^ 1}, whole[at+1:]), recordOf(whole[:first], whole[end:])
			if got != want {
				d.Fatalf("damaged at %d: got %s; want %s", at, got, want)
			}
		}
		recordOf(make([]byte, 1<<20), []byte("\n"), whole)
		d.expect("0 1s, 1 1s, 2 1s, 3 1s, 4 1s, later 1s")
	})
}

func TestFindingsWaitForTheDisk(t *testing.T) {
	withLog(t, 1<<20, func(d *logFixture) {
		d.outage(finding("deleted"))
		dir := filepath.Join(d.o.Dir, folder)
		d.must(os.RemoveAll(dir))
		d.must(os.WriteFile(dir, nil, 0o600))
		d.outage(finding("a"))
		d.expect("")
		d.must(os.Remove(dir))
		d.outage(finding("b"))
		d.expect("a 1s, b 1s")
	})
}

// Findings expire even if nothing is written after them.
func TestIdleLogExpires(t *testing.T) {
	withLog(t, 1<<20, func(d *logFixture) {
		d.outage(finding("orders"))
		d.Interrupt(time.Now())
		for _, step := range []struct {
			days  time.Duration
			files int
		}{{0, 1}, {7, 1}, {4, 0}} {
			time.Sleep(step.days * 24 * time.Hour)
			d.must(d.flush(d.Context()))
			d.must(d.writer.expire())
			if all, _ := files(filepath.Join(d.o.Dir, folder)); len(all) != step.files {
				d.Errorf("after %v there are %d files; want %d", time.Since(d.began), len(all), step.files)
			}
		}
	})
}
