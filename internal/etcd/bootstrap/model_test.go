package bootstrap

import (
	"fmt"
	"hash/maphash"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// This file models servers with --members around the real decisions. Raft is taken for granted: a quorum can change its
// members and serve while most of its voters run. A partition is a probe that fails.

const (
	maxServers = 5
	maxChanges = 20 // of one quorum's members
)

type place struct {
	id      int8 // 0: no member at this address
	learner bool
}

type config [maxServers]place

type quorum struct {
	history [maxChanges]config
	now     int8
	opened  bool // it has served clients
}

type machine struct {
	up, running  bool // the process; its etcd
	starts       int8
	quorum, id   int8 // on the disk; quorum 0 is none
	view         int8 // the last of its quorum's configs that it has learned
	claim, adopt int8 // the quorum that it has decided to bootstrap or join, and its ID there
	last         Step // of the previous round, without From.Handshake
	results      [maxServers]probeResult
	asked        int8 // how many of the others it has probed in this round
}

// probeResult is what a probe has returned.
type probeResult struct {
	answered, serves bool
	quorum, id, view int8
}

type world struct {
	machines     [maxServers]machine
	quorums      [5]quorum // by identity; 0 is not used
	bootstrapped int8
	faults       int8   // that are left
	lost         uint64 // member IDs whose disks are gone, as bits
}

// rules holds the parameters of one run of the model. The planted bugs replace its functions.
type rules struct {
	n           int
	used        int  // servers that begin with a quorum of their own
	partitions  bool // probes may fail
	interleaved bool // others act between the probes of one round
	forEmpty    func(*Handshake, []Reply) Step
	conflict    func(*Handshake, []Reply) string
	keepsID     bool // an admitted server takes the ID of its predecessor
}

var (
	addresses = []string{"a:1", "b:1", "c:1", "d:1", "e:1"}
	urls      = []string{"https://a:1", "https://b:1", "https://c:1", "https://d:1", "https://e:1"}
)

func (r rules) begin(faults int8) (w world) {
	w.faults = faults
	for i := range r.used {
		m := &w.machines[r.n-1-i]
		w.bootstrapped++
		m.starts, m.quorum = 1, w.bootstrapped
		m.id = w.newID(r.n - 1 - i)
		w.quorums[m.quorum].history[0][r.n-1-i].id, w.quorums[m.quorum].opened = m.id, true
	}
	return w
}

func (w *world) newID(i int) int8 { return int8(i)*10 + w.machines[i].starts }

// works reports whether most of a quorum's voters run.
func (w *world) works(q int8) bool {
	voters, running := 0, 0
	for i, p := range w.quorums[q].history[w.quorums[q].now] {
		if m := w.machines[i]; p.id != 0 && !p.learner {
			if voters++; m.running && m.quorum == q && m.id == p.id {
				running++
			}
		}
	}
	return 2*running > voters
}

func (w *world) look(i int) probeResult {
	switch m := w.machines[i]; {
	case !m.up:
		return probeResult{}
	case m.quorum != 0:
		return probeResult{answered: true, serves: m.running &&
			w.works(m.quorum), quorum: m.quorum, id: m.id, view: m.view}
	default:
		return probeResult{answered: true, quorum: m.claim, id: w.newID(i), view: m.view}
	}
}

func (r rules) handshake(w *world, i int, s probeResult) *Handshake {
	g := &Handshake{URL: urls[i], List: addresses[:r.n], ID: strconv.Itoa(int(s.id)), Serves: s.serves}
	for j := range r.n {
		if p := w.quorums[s.quorum].history[s.view][j]; p.id != 0 {
			g.Members = append(g.Members, Member{ID: strconv.Itoa(int(p.id)), URLs: urls[j : j+1], Learner: p.learner})
		}
	}
	if s.quorum != 0 {
		g.Quorum = strconv.Itoa(int(s.quorum))
	}
	return g
}

// next returns the worlds that one step of server i leads to. If faults is true, it adds those that a fault leads to.
func (r rules) next(w world, i int, faults bool) (all []world) {
	then := func(change func(*world, *machine)) {
		after := w
		change(&after, &after.machines[i])
		all = append(all, after)
	}
	switch m := w.machines[i]; {
	case !m.up:
		then(func(_ *world, m *machine) {
			if m.up = true; m.quorum == 0 {
				m.starts++
			}
		})
	case m.running:
		then(func(w *world, m *machine) { r.work(w, i, m) })
	case m.claim != 0:
		then(func(_ *world, m *machine) { m.quorum, m.id, m.running, m.claim, m.adopt = m.claim, m.adopt, true, 0, 0 })
	default:
		all = r.probe(w, i, faults && r.partitions)
	}
	if m := w.machines[i]; faults && w.faults > 0 && (m.up || m.quorum != 0) {
		then(func(w *world, m *machine) {
			w.faults--
			*m = machine{starts: m.starts, quorum: m.quorum, id: m.id, view: m.view * min(m.quorum, 1)}
		})
		then(func(w *world, m *machine) {
			if w.faults--; m.quorum != 0 {
				w.lost |= 1 << m.id
			}
			*m = machine{starts: m.starts}
		})
	}
	return all
}

// work lets a member learn a change, get its vote, or begin to serve.
func (r rules) work(w *world, i int, m *machine) {
	q := &w.quorums[m.quorum]
	switch now := q.history[q.now]; {
	case !w.works(m.quorum):
	case m.view < q.now:
		m.view++
	case now[i] == place{m.id, true}:
		now[i].learner = false
		q.change(now)
	case r.handshake(w, i, w.look(i)).HasMajorityOf(make([]string, r.n)):
		q.opened = true
	}
}

func (q *quorum) change(to config) {
	q.now++
	q.history[q.now] = to
}

// probe returns the worlds after server i's next probe, or after its whole round.
func (r rules) probe(w world, i int, partitions bool) (all []world) {
	m := &w.machines[i]
	if int(m.asked) == r.n-1 {
		return r.decide(w, i)
	}
	other := (i + 1 + int(m.asked)) % r.n
	m.asked++
	outcomes := []probeResult{w.look(other)}
	if partitions && outcomes[0].answered {
		outcomes = append(outcomes, probeResult{})
	}
	for _, m.results[other] = range outcomes {
		if r.interleaved {
			all = append(all, w)
		} else {
			all = append(all, r.probe(w, i, partitions)...)
		}
	}
	return all
}

func (r rules) decide(w world, i int) []world {
	m := &w.machines[i]
	results := m.results
	m.results, m.asked = [maxServers]probeResult{}, 0
	var others []Reply
	for j := range r.n {
		if j != i {
			others = append(others, Reply{Address: addresses[j]})
			if results[j].answered {
				others[len(others)-1].Handshake = r.handshake(&w, j, results[j])
			}
		}
	}
	self := r.handshake(&w, i, w.look(i))
	if m.quorum != 0 {
		m.running = r.conflict(self, others) == ""
		return []world{w}
	}
	step := r.forEmpty(self, others)
	from := slices.Index(self.List, step.From.Address)
	if step.From.Handshake, step.Reason = nil, ""; !step.Equal(m.last) {
		m.last = step
		return []world{w}
	}
	switch step.Action {
	case Bootstrap:
		w.bootstrapped++
		m.claim, m.adopt = w.bootstrapped, w.newID(i)
		w.quorums[m.claim].history[0][i].id = m.adopt
	case Ask:
		r.admit(&w, i, from)
	case Join:
		return r.join(w, i, results[from], results)
	case Wait:
	}
	return []world{w}
}

// admit makes one of the two changes that put server i in place of its predecessor.
func (r rules) admit(w *world, i, sponsor int) {
	s := w.machines[sponsor]
	q := &w.quorums[s.quorum]
	if !s.running || !w.works(s.quorum) || s.view != q.now {
		return
	}
	switch now := q.history[q.now]; {
	case now[i].id == w.newID(i):
	case now[i].id != 0 && r.keepsID:
		w.machines[i].claim, w.machines[i].adopt, w.machines[i].view = s.quorum, now[i].id, q.now
	case now[i].id != 0:
		now[i] = place{}
		q.change(now)
	case !slices.ContainsFunc(now[:], func(p place) bool { return p.learner }):
		now[i] = place{w.newID(i), true}
		q.change(now)
	}
}

// join takes the member ID from any server that has answered and knows one for this address, as etcd does.
func (r rules) join(w world, i int, from probeResult, results [maxServers]probeResult) (all []world) {
	for _, s := range results {
		if id := w.quorums[s.quorum].history[s.view][i].id; s.quorum == from.quorum && id != 0 {
			w.machines[i].claim, w.machines[i].adopt, w.machines[i].view = s.quorum, id, s.view
			all = append(all, w)
		}
	}
	return all
}

// violation returns the promise that w breaks, or "".
func (r rules) violation(w *world) string {
	var serving []int8
	for q := int8(1); q <= w.bootstrapped; q++ {
		if w.quorums[q].opened && w.works(q) {
			serving = append(serving, q)
		}
	}
	if len(serving) > 1 {
		return "two quorums serve"
	}
	for _, m := range w.machines {
		if m.quorum != 0 && w.lost&(1<<m.id) != 0 {
			return "a member votes again after it has lost its disk"
		}
		if len(serving) == 1 && int(serving[0]) > r.used && m.quorum != 0 && m.quorum != serving[0] &&
			w.quorums[m.quorum].opened {
			return "a new quorum serves while a server has the data of the old one"
		}
	}
	return ""
}

// explore visits every world that the rules allow with the given number of faults. It stops at the first violation.
func (r rules) explore(faults int8) (worlds int, violation string) {
	todo := []world{r.begin(faults)}
	seed, seen := maphash.MakeSeed(), map[uint64]bool{}
	for len(todo) > 0 {
		w := todo[len(todo)-1]
		todo = todo[:len(todo)-1]
		if violation = r.violation(&w); violation != "" {
			return len(seen), fmt.Sprintf("%s: %+v", violation, w.machines[:r.n])
		}
		for i := range r.n {
			for _, after := range r.next(w, i, true) {
				if key := maphash.Comparable(seed, after); !seen[key] {
					seen[key], todo = true, append(todo, after)
				}
			}
		}
	}
	return len(seen), ""
}

func actual(n, used int) rules {
	return rules{n: n, used: used, partitions: used < 2, forEmpty: ForEmpty, conflict: Conflict}
}

// TestAtMostOneQuorumServesInAllOrders explores every order of starts, crashes, lost disks and partitions of three
// servers. Servers that have each served alone cannot be kept apart if they never meet, so those have no partitions.
func TestAtMostOneQuorumServesInAllOrders(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	faults := suite.Size[int8](1, 2)
	for used, name := range []string{"new quorum", "growth", "two used servers"} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			worlds, violation := actual(3, used).explore(faults)
			if violation != "" {
				t.Fatal(violation)
			}
			t.Logf("%d states", worlds)
		})
	}
}

// TestRandomOrdersEndInOneQuorum adds five servers, more faults, and rounds of probes between which the others act.
// When the faults end, all servers must become voters of one quorum, unless most of its voters have lost their disks.
func TestRandomOrdersEndInOneQuorum(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	healed := 0
	seeds := suite.Size(100, 400)
	for seed := range uint64(seeds) {
		random := rand.New(rand.NewPCG(seed, 0))
		r := actual(3+2*random.IntN(2), random.IntN(2))
		r.interleaved = true
		w := r.begin(3)
		for step := range 1500 {
			choices := r.next(w, random.IntN(r.n), step < 500 && random.IntN(25) == 0)
			w = choices[random.IntN(len(choices))]
			if violation := r.violation(&w); violation != "" {
				t.Fatalf("seed %d, step %d: %s", seed, step, violation)
			}
		}
		switch q := w.machines[0].quorum; {
		case q != 0 && r.handshake(&w, 0, w.look(0)).Voters() == r.n && w.quorums[q].opened && w.works(q):
			healed++
		case w.lost == 0:
			t.Errorf("seed %d: no disk was lost, and the servers are %+v; want one quorum of all", seed,
				w.machines[:r.n])
		}
	}
	if healed < seeds/2 {
		t.Errorf("%d of %d runs ended with a whole quorum, want most", healed, seeds)
	}
}

// The model must notice the mistakes that the rules are there to prevent.
func TestModelFindsPlantedBugs(t *testing.T) {
	seeing := func(change func(self *Handshake, r *Reply)) func(*rules) {
		return func(r *rules) {
			r.forEmpty = func(self *Handshake, others []Reply) Step {
				for i := range others {
					change(self, &others[i])
				}
				return ForEmpty(self, others)
			}
		}
	}
	for _, c := range []struct {
		name  string
		used  int
		plant func(*rules)
		want  string
	}{
		{"a silent server counts as empty", 1, seeing(func(self *Handshake, r *Reply) {
			if r.Handshake == nil {
				r.Handshake = &Handshake{URL: r.Address, List: self.List}
			}
		}), "quorum"},
		{"a server without a leader counts as empty", 1, seeing(func(_ *Handshake, r *Reply) {
			if r.Handshake != nil && !r.Serves {
				r.Quorum = ""
			}
		}), "quorum"},
		{"members that lag are ignored", 0, seeing(func(self *Handshake, r *Reply) {
			if r.Handshake != nil && !r.hasMember(self.ID) {
				r.Members = filter(r.Members, func(m Member) bool { return !m.At(self.Own()) })
			}
		}), "votes again"},
		{"an empty server keeps its member ID", 0, func(r *rules) { r.keepsID = true }, "votes again"},
		{"a server with data always starts", 2, func(r *rules) {
			r.conflict = func(*Handshake, []Reply) string { return "" }
		}, "two quorums"},
	} {
		r := actual(3, c.used)
		c.plant(&r)
		if _, got := r.explore(1); !strings.Contains(got, c.want) {
			t.Errorf("%s: the model found %q, want %q", c.name, got, c.want)
		}
	}
}
