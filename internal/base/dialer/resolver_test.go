package dialer

import (
	"context"
	"errors"
	"net"
	"net/http/httptrace"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/hquorum/hquorum/internal/base/timeouts"
)

// behaviour is how a name server answers: after a delay, with a code, and with the address 10.0.0.last.
type behaviour struct {
	delay time.Duration
	code  dnsmessage.RCode
	last  byte
}

var dead = behaviour{delay: time.Hour}

// network has the name servers "first" and "second".
type network struct {
	*answerCache
	behaviours atomic.Pointer[map[string]behaviour]
}

func newNetwork(first, second behaviour) *network {
	n := &network{}
	n.answerCache = newAnswerCache(&nameServers{list: func() []string { return []string{"first", "second"} },
		dial: n.connect})
	n.set(first, second)
	return n
}

func (n *network) set(first, second behaviour) {
	n.behaviours.Store(&map[string]behaviour{"first": first, "second": second})
}

func (n *network) connect(ctx context.Context, _, server string) (net.Conn, error) {
	b := (*n.behaviours.Load())[server]
	theirs, ours := net.Pipe()
	go func() {
		packet := make([]byte, maxPacketBytes)
		size, _ := ours.Read(packet)
		var m dnsmessage.Message
		if m.Unpack(packet[:size]) != nil || timeouts.Sleep(ctx, b.delay) != nil {
			return
		}
		m.Response, m.RecursionAvailable, m.RCode = true, true, b.code
		for _, offset := range []uint16{1, 0} { // the first answer is forged
			reply := m
			reply.ID += offset
			reply.Answers = []dnsmessage.Resource{{
				Header: dnsmessage.ResourceHeader{Name: m.Questions[0].Name, Class: dnsmessage.ClassINET},
				Body:   &dnsmessage.AResource{A: [4]byte{10, 0, 0, b.last + 100*byte(offset)}},
			}}
			packet, _ = reply.Pack()
			_, _ = ours.Write(packet)
		}
	}()
	return theirs, nil
}

func (n *network) resolver() *net.Resolver {
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return n.dial(ctx, "udp", "first")
	}}
}

// expect looks name up. last is 0 if it must fail.
func (n *network) expect(t *testing.T, name string, last byte, after time.Duration) {
	t.Helper()
	time.Sleep(time.Second)
	query, _ := (&dnsmessage.Message{Questions: []dnsmessage.Question{{
		Name: dnsmessage.MustNewName(name), Type: dnsmessage.TypeA, Class: dnsmessage.ClassINET,
	}}}).Pack()
	began, got := time.Now(), byte(0)
	if answer := n.answer(t.Context(), "first", parse(query)); answer.found() {
		got = answer.packet[len(answer.packet)-1]
	}
	if took := time.Since(began); got != last || took != after {
		t.Errorf("%s is at 10.0.0.%d after %v; want 10.0.0.%d after %v", name, got, took, last, after)
	}
}

func TestSecondServerStandsIn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		n := newNetwork(dead, behaviour{last: 2})
		n.expect(t, "a.", 2, serverTimeout)
		n.expect(t, "b.", 2, silentServerTimeout)
		n.set(behaviour{code: dnsmessage.RCodeServerFailure}, behaviour{last: 2})
		n.expect(t, "a.", 2, 0)
		n.set(behaviour{delay: serverTimeout / 2, last: 1}, behaviour{last: 2})
		n.expect(t, "a.", 1, serverTimeout/2)
		n.set(behaviour{code: dnsmessage.RCodeNameError}, behaviour{last: 2})
		n.expect(t, "a.", 0, 0)
		n.set(behaviour{delay: 3 * serverTimeout, last: 1}, dead)
		n.expect(t, "a.", 1, 3*serverTimeout)
		time.Sleep(time.Minute) // the last exchange ends
	})
}

// A search list is walked through negative answers, so a dead server must not delay each of them.
func TestDeadServerDelaysOneDenial(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unknown, slow := behaviour{code: dnsmessage.RCodeNameError}, behaviour{delay: serverTimeout / 4, last: 1}
		n := newNetwork(dead, unknown)
		n.expect(t, "a.first.", 0, serverTimeout)
		for range 30 {
			n.expect(t, "a.next.", 0, silentServerTimeout)
		}
		n.set(slow, unknown)
		n.expect(t, "a.", 0, silentServerTimeout)
		n.expect(t, "a.", 1, slow.delay) // the late answer has restored its turn
		time.Sleep(time.Minute)          // the last exchange ends
	})
}

func TestFallbackDoesNotOverrule(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		unknown, slow := behaviour{code: dnsmessage.RCodeNameError}, behaviour{delay: serverTimeout * 3 / 4, last: 1}
		n := newNetwork(slow, unknown)
		for range 20 { // the questions overlap
			go n.expect(t, "a.", 1, slow.delay)
			time.Sleep(400 * time.Millisecond)
		}
		time.Sleep(time.Minute)

		n = newNetwork(dead, slow)
		n.servers.list = func() []string { return []string{"first", "second", "third"} }
		(*n.behaviours.Load())["third"] = unknown
		n.expect(t, "a.", 1, serverTimeout+slow.delay)
		n.expect(t, "a.", 1, silentServerTimeout+slow.delay)
		time.Sleep(time.Minute) // the last exchange ends
	})
}

func TestLastGoodAddressOutlastsADNSOutage(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const member, other = "zk1.example.org.", "zk10.example.org."
		unknown := behaviour{code: dnsmessage.RCodeNameError}
		n := newNetwork(unknown, dead)
		n.remember("ZK1:2380")
		n.expect(t, member, 0, 0)
		n.set(behaviour{last: 1}, dead)
		n.expect(t, member, 1, 0)
		n.expect(t, other, 1, 0)
		n.set(dead, dead)
		n.expect(t, member, 1, refreshWait)
		n.expect(t, other, 0, serverTimeout+timeouts.Silence)
		n.set(unknown, unknown)
		n.expect(t, member, 1, 0)
		n.set(behaviour{delay: 5 * time.Second, last: 7}, dead) // it has moved
		n.expect(t, member, 1, refreshWait)
		time.Sleep(5 * time.Second)
		n.expect(t, member, 7, refreshWait)
		time.Sleep(time.Minute) // the last refresh ends
	})
}

func TestGoResolverTakesRememberedAnswers(t *testing.T) {
	n := newNetwork(behaviour{last: 1}, dead)
	n.remember("zk1.example.org")
	for range 2 {
		got, err := n.resolver().LookupNetIP(t.Context(), "ip4", "zk1.example.org.")
		if err != nil || got[0].String() != "10.0.0.1" {
			t.Errorf("LookupNetIP() = %v, %v; want 10.0.0.1", got, err)
		}
		n.set(dead, dead)
	}
}

func TestTimeoutLeavesLookUpsOut(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		outer, cancel := WithTimeout(t.Context(), 2*time.Second)
		defer cancel()
		inner, cancel := WithTimeout(outer, 3*time.Second)
		defer cancel()
		child, cancel := context.WithCancel(inner)
		defer cancel()
		time.Sleep(time.Second)
		httptrace.ContextClientTrace(child).DNSStart(httptrace.DNSStartInfo{})
		time.Sleep(5 * time.Second)
		httptrace.ContextClientTrace(child).DNSDone(httptrace.DNSDoneInfo{})
		<-child.Done()
		if took := time.Since(began); took != 7*time.Second || !errors.Is(child.Err(), context.DeadlineExceeded) {
			t.Errorf("the context ends with %v after %v; want its deadline after 7s", child.Err(), took)
		}
	})
}

func TestUnresolvedOwnNameWarnsOnce(t *testing.T) {
	unknown := behaviour{code: dnsmessage.RCodeNameError}
	for _, c := range []struct {
		asked, address string
		server         behaviour
		want           string
	}{
		{"rocky9.", "10.0.0.7", unknown, "`10.0.0.7 Rocky9` to /etc/hosts"},
		{"rocky9.", "169.254.0.7", unknown, "`127.0.0.1 Rocky9` to /etc/hosts"},
		{"rocky9.", "10.0.0.7", behaviour{last: 7}, ""},
		{"other.", "10.0.0.7", unknown, ""},
	} {
		n, got := newNetwork(c.server, dead), ""
		n.unresolved = watchOwnName("Rocky9", func() ([]net.Addr, error) {
			return []net.Addr{&net.IPNet{IP: net.ParseIP(c.address)}}, nil
		}, func(warning string) { got += warning })
		for range 2 {
			_, _ = n.resolver().LookupNetIP(t.Context(), "ip4", c.asked)
		}
		if _, line, _ := strings.Cut(got, "such as "); line != c.want {
			t.Errorf("looking %s up at %s warns %q; want %q, once", c.asked, c.address, got, c.want)
		}
	}
}
