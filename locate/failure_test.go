package locate

import (
	"bytes"
	"context"
	"errors"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/testkit/fakehbase"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/porttest"
)

// TestFailuresNameWhatIsAway: each is told without waiting for a time to run out.
func TestFailuresNameWhatIsAway(t *testing.T) {
	opening := &hbaserpc.RemoteError{Class: hbaserpc.RegionOpening, Trace: "hbase:meta is opening"}
	denied := &hbaserpc.RemoteError{Class: hbaserpc.AccessDenied, Trace: "who are you", DoNotRetry: true}
	for name, row := range map[string]struct {
		prepare func(s *stage, meta payload.ServerName)
		o       Options
		is      []error
		says    string // M stands for hbase:meta's server
		asked   int
	}{
		"the quorum, and meta has moved": {
			func(s *stage, _ payload.ServerName) { s.PlaceMeta(rs1) },
			Options{Away: func() error { return errAway }, Retries: hbaserpc.Retries{Attempts: 1}},
			[]error{ErrQuorum, errAway, ErrMeta},
			`locate t1 "h": the quorum is unreachable: 127.0.0.1:2181 refuses; hbase:meta cannot be read`, 0,
		},
		"no such parent": {
			func(*stage, payload.ServerName) {}, Options{Parent: "hbase2/"},
			[]error{ErrMeta, hbasemodel.ErrNoCluster}, "hbase:meta cannot be read: the quorum has no HBase under /hbase2", 0,
		},
		"no meta": {
			func(s *stage, _ payload.ServerName) { s.Delete("/hbase/meta-region-server") }, Options{},
			[]error{ErrMeta}, "the quorum has no /hbase/meta-region-server", 0,
		},
		"a broken meta": {
			func(s *stage, _ payload.ServerName) { s.Put("/hbase/meta-region-server", []byte{0xff}, 0) }, Options{},
			[]error{ErrMeta, payload.ErrFrame}, "/hbase/meta-region-server", 0,
		},
		"its server gone": {
			func(s *stage, meta payload.ServerName) { s.leave(meta) }, Options{},
			[]error{ErrMeta}, "its server M is gone, and the quorum does not say yet where it went", 0,
		},
		"its server refuses": {
			func(s *stage, _ payload.ServerName) {
				port, err := porttest.Free()
				if err != nil {
					s.t.Fatal(err)
				}
				dead := payload.ServerName{Host: "127.0.0.1", Port: uint16(port), StartCode: 5}
				s.join(dead)
				s.meta(dead)
			}, Options{},
			[]error{ErrMeta, hbaserpc.ErrUnreachable}, "connection refused", 0,
		},
		"its server opens it": {
			func(s *stage, _ payload.ServerName) { s.Before(func(*hbaserpc.ScanRequest) error { return opening }) },
			Options{Retries: hbaserpc.Retries{Attempts: 3}},
			[]error{ErrMeta, hbaserpc.ErrRemote}, "after 3 attempts: hbase:meta cannot be read: its server M: RegionOpeningException: hbase:meta is opening", 3,
		},
		"not for us": {
			func(s *stage, _ payload.ServerName) { s.Before(func(*hbaserpc.ScanRequest) error { return denied }) }, Options{},
			[]error{ErrMeta, hbaserpc.ErrRemote}, "its server M: AccessDeniedException: who are you", 1,
		},
		"no table": {
			func(s *stage, _ payload.ServerName) { s.set() }, Options{},
			[]error{ErrNoTable}, `locate t1 "h": no such table`, 1,
		},
		"a hole": {
			func(s *stage, _ payload.ServerName) { s.set(usual()[:2]...) }, Options{},
			[]error{ErrNoRegion}, `after 5 attempts: no region has this row: 00000000000000000000000000000001 ends at "g"`, 5,
		},
		"a split under way": {
			func(s *stage, _ payload.ServerName) {
				s.set(fakehbase.Region{Table: t1, ID: 1, Split: true, Server: rs1})
			}, Options{},
			[]error{ErrNoRegion}, "was split, and its daughters are not there yet", 10,
		},
		"a broken row": {
			func(s *stage, _ payload.ServerName) { s.set(fakehbase.Region{Table: t1, ID: 1, Broken: true}) }, Options{},
			[]error{ErrMeta, hbaserpc.ErrMalformed}, "regioninfo", 2,
		},
	} {
		t.Run(name, func(t *testing.T) {
			s, meta := small(t)
			row.prepare(s, meta)
			_, err := s.locator(row.o).Locate(t.Context(), t1, []byte("h"))
			for _, is := range row.is {
				if !errors.Is(err, is) {
					t.Errorf("%v is not %v", err, is)
				}
			}
			if says := strings.ReplaceAll(row.says, "M", meta.String()); err == nil || !strings.Contains(err.Error(), says) {
				t.Errorf("%v\ndoes not say %s", err, says)
			}
			if s.asked() != row.asked {
				t.Errorf("%d questions", s.asked())
			}
		})
	}
	s, _ := small(t)
	if _, err := s.locator(Options{}).Locate(t.Context(), t1, make([]byte, maxRowLength+1)); !errors.Is(err, ErrRow) {
		t.Error(err)
	}
	nothing := hbasemodel.New(hbasemodel.Options{})
	blind, err := New(Options{Model: nothing})
	if err != nil {
		t.Fatal(err)
	}
	defer blind.Close()
	if _, err := blind.Locate(t.Context(), t1, nil); !errors.Is(err, ErrQuorum) {
		t.Error(err)
	}
}

// TestMetaThatMovesMeanwhile: the question is asked again where it is now.
func TestMetaThatMovesMeanwhile(t *testing.T) {
	for name, answer := range map[string]func() error{
		"not there any more": func() error { return &hbaserpc.RemoteError{Class: hbaserpc.NotServingRegion} },
		"refused for good":   func() error { return &hbaserpc.RemoteError{Class: hbaserpc.DoNotRetry, DoNotRetry: true} },
	} {
		t.Run(name, func(t *testing.T) {
			s, _ := small(t)
			other := s.RegionServer(t)
			s.join(other)
			l := s.locator(Options{})
			s.Before(func(*hbaserpc.ScanRequest) error {
				s.Before(nil)
				s.meta(other)
				return answer()
			})
			if got := text(l.Locate(t.Context(), t1, nil)); got != "[,g) a,16020,1 live OPEN" || s.asked() != 2 {
				t.Errorf("%s after %d questions", got, s.asked())
			}
		})
	}
}

// TestMetaServerThatDiesDuringTheQuestion: a server that hangs is not waited for
// when its znode is gone.
func TestMetaServerThatDiesDuringTheQuestion(t *testing.T) {
	s, meta := small(t)
	l := s.locator(Options{Timeout: time.Hour, RPC: hbaserpc.Options{CallTimeout: time.Hour}})
	hold := make(chan struct{})
	defer close(hold)
	s.Before(func(*hbaserpc.ScanRequest) error {
		s.leave(meta)
		<-hold
		return nil
	})
	if _, err := l.Locate(t.Context(), t1, nil); !errors.Is(err, ErrMeta) || !strings.Contains(err.Error(), meta.String()+" is gone") {
		t.Error(err)
	}
}

// TestConnectionOfLongAgo: a server that closed an idle connection is asked again.
func TestConnectionOfLongAgo(t *testing.T) {
	s, meta := small(t)
	var last net.Conn
	l := s.locator(Options{RPC: hbaserpc.Options{Dial: func(ctx context.Context, network, address string) (n net.Conn, err error) {
		n, err = new(net.Dialer).DialContext(ctx, network, address)
		last = n
		return n, err
	}}})
	if _, err := l.Locate(t.Context(), t1, nil); err != nil {
		t.Fatal(err)
	}
	first := last
	s.Before(func(*hbaserpc.ScanRequest) error {
		s.Before(nil)
		return errors.Join(first.Close(), nil)
	})
	if got := text(l.Locate(t.Context(), t2, nil)); got != "[,) b,16020,2 live OPEN" || last == first {
		t.Errorf("%s of %s", got, meta)
	}
}

// TestScannerThatExpires: the scan of a table begins anew.
func TestScannerThatExpires(t *testing.T) {
	s, _ := small(t)
	s.Page(2)
	s.Before(func(in *hbaserpc.ScanRequest) error {
		if in.Scan != nil {
			return nil
		}
		s.Before(nil)
		return &hbaserpc.RemoteError{Class: hbaserpc.UnknownScanner, DoNotRetry: true}
	})
	if all, err := s.locator(Options{}).Regions(t.Context(), t1); err != nil || len(all) != 3 || s.asked() != 4 {
		t.Errorf("%+v %v after %d questions", all, err, s.asked())
	}
}

// TestPart: the regions of a table by pages, in which a scanner that is not needed any
// more is closed.
func TestPart(t *testing.T) {
	for _, paged := range []int{0, 1} {
		s, meta := small(t)
		s.Page(paged)
		l := s.locator(Options{})
		var starts []string
		pages := 0
		for from, more := []byte(nil), true; more; pages++ {
			part, next, err := l.Part(t.Context(), t1, from, 2)
			if err != nil || pages > 3 {
				t.Fatal(err)
			}
			for _, at := range part {
				starts = append(starts, string(at.Start))
				if at.Source != meta {
					t.Errorf("told by %s", at.Source)
				}
			}
			if more = next; more {
				from = part[len(part)-1].End
			}
		}
		if strings.Join(starts, " ") != " g p,q" || pages != 2 || l.Stats().Regions != 3 {
			t.Errorf("%q on %d pages, %+v", starts, pages, l.Stats())
		}
		if _, more, err := l.Part(t.Context(), t1, nil, 1); err != nil || !more || (s.Closed() > 0) != (paged > 0) {
			t.Errorf("%v %v, %d closed", more, err, s.Closed())
		}
		if part, more, err := l.Part(t.Context(), t1, []byte("zz"), 5); err != nil || more || len(part) > 0 {
			t.Errorf("%v %v %v", part, more, err)
		}
		if _, _, err := l.Part(t.Context(), payload.TableName{Qualifier: "nope"}, nil, 5); !errors.Is(err, ErrNoTable) {
			t.Error(err)
		}
		if _, _, err := l.Part(t.Context(), t1, make([]byte, maxRowLength+1), 5); !errors.Is(err, ErrRow) {
			t.Error(err)
		}
		if part, more, err := l.Part(t.Context(), MetaTable, nil, 5); err != nil || more || len(part) != 1 {
			t.Errorf("%v %v %v", part, more, err)
		}
	}
}

// TestSilentMeta: a server that takes questions and does not answer is waited for by
// one at a time, and nobody waits again and again.
func TestSilentMeta(t *testing.T) {
	s, meta := small(t)
	hold := make(chan struct{})
	s.Before(func(*hbaserpc.ScanRequest) error { <-hold; return nil })
	var now atomic.Int64
	l := s.locator(Options{
		Timeout: time.Hour, RPC: hbaserpc.Options{CallTimeout: 50 * time.Millisecond},
		Now: func() time.Time { return time.Unix(now.Add(3), 0) }, // each look is three seconds later
	})
	ask := func() error { _, err := l.Locate(t.Context(), t1, []byte("h")); return err }
	first := ask()
	var fault *MetaError
	if !errors.As(first, &fault) || fault.Server != meta || !errors.Is(first, context.DeadlineExceeded) {
		t.Fatal(first)
	}
	asked := s.asked()
	l.o.Now = func() time.Time { return time.Unix(now.Load(), 0) }
	for range 5 {
		if err := ask(); err == nil || err.Error() != first.Error() {
			t.Error(err)
		}
	}
	if s.asked() != asked {
		t.Errorf("%d questions, then %d", asked, s.asked())
	}
	close(hold)
	poll.Until(t, time.Minute, "an answer", func() bool { // which may take more than a call has
		now.Add(10)
		return ask() == nil
	})
	if s.asked() == asked {
		t.Error("answered without a question")
	}
	if err := ask(); err != nil {
		t.Error(err)
	}
}

// TestLittleTime: a caller whose own time runs out is told what did not answer.
func TestLittleTime(t *testing.T) {
	s, meta := small(t)
	hold := make(chan struct{})
	defer close(hold)
	s.Before(func(*hbaserpc.ScanRequest) error { <-hold; return nil })
	for _, away := range []error{nil, errAway} {
		l := s.locator(Options{Away: func() error { return away }})
		ctx, cancel := context.WithTimeout(t.Context(), time.Millisecond)
		defer cancel()
		_, err := l.Locate(ctx, t1, nil)
		var fault *MetaError
		switch {
		case away != nil && errors.Is(err, ErrQuorum):
		case away == nil && errors.As(err, &fault) && fault.Server == meta && errors.Is(err, context.DeadlineExceeded):
		default:
			t.Errorf("%v: %v", away, err)
		}
	}
}

func TestParse(t *testing.T) {
	good := fakehbase.Region{Table: t2, Start: "a", End: "b", ID: 5, Server: rs1, State: "OPEN"}.Cells()
	set := func(qualifier, value string) []hbaserpc.Cell {
		cells := append([]hbaserpc.Cell{}, good...)
		for i := range cells {
			if string(cells[i].Qualifier) == qualifier {
				cells[i].Value = []byte(value)
			}
		}
		return cells
	}
	for name, cells := range map[string][]hbaserpc.Cell{
		"nothing": nil, "no region info": good[1:], "no PBUF": set("regioninfo", "x"), "broken region info": set("regioninfo", "PBUF\xff"),
		"no port": set("server", "h"), "a port too high": set("server", "h:65536"), "no host": set("server", ":1"),
	} {
		if r, _, err := parse(cells); !errors.Is(err, hbaserpc.ErrMalformed) {
			t.Errorf("%s: %+v %v", name, r, err)
		}
	}
	for server, want := range map[string]payload.ServerName{
		"[2001:db8::1]:16020":          {Host: "2001:db8::1", Port: 16020, StartCode: rs1.StartCode},
		"2001:db8:0:0:0:0:0:1:16020":   {Host: "2001:db8:0:0:0:0:0:1", Port: 16020, StartCode: rs1.StartCode},
		strings.ToUpper(rs1.Address()): rs1,
	} {
		if r, _, err := parse(set("server", server)); err != nil || r.Server != want {
			t.Errorf("%s: %+v %v", server, r, err)
		}
	}
	for _, cells := range [][]hbaserpc.Cell{set("server", ""), set("serverstartcode", "short")} {
		r, gone, err := parse(cells)
		if err != nil || gone || !bytes.Equal(r.End, []byte("b")) || r.Server.StartCode == rs1.StartCode {
			t.Errorf("%+v %v", r, err)
		}
	}
}

func TestNames(t *testing.T) {
	for text, want := range map[string]payload.TableName{
		"t": {Namespace: "default", Qualifier: "t"}, "ns:a.b-c_1": {Namespace: "ns", Qualifier: "a.b-c_1"}, "hbase:meta": MetaTable,
		"": {}, ":": {}, "a:": {}, ":a": {}, "a:b:c": {}, ".a": {}, "-a": {}, "a b": {}, "a,b": {}, "n.s:a": {}, "zookeeper": {}, "a\u0301": {}, "𝒜": {},
		"ü": {Namespace: "default", Qualifier: "ü"}, "日本:٣": {Namespace: "日本", Qualifier: "٣"},
	} {
		got, err := ParseTable(text)
		if got != want || (err == nil) != (want != payload.TableName{}) || err != nil && !errors.Is(err, ErrTableName) {
			t.Errorf("%q: %+v %v", text, got, err)
		}
	}
	for l, want := range map[Liveness]string{Unknown: "unknown", Live: "live", Gone: "gone"} {
		if got, _ := l.MarshalText(); string(got) != want {
			t.Errorf("%s", got)
		}
	}
}
