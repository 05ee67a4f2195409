package admin

import (
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const notServing = "This ZooKeeper instance is not currently serving requests\n"

// Words answers four-letter words.
type Words struct {
	*answerer
	public bool // see Public
}

// answerer is what Words share with their Public view.
type answerer struct {
	source  Source
	enabled map[string]bool
	words   map[string]func() string
	now     func() time.Time
	heavy   sync.Mutex // one of those that go over everything at a time

	ensemble atomic.Pointer[func() Ensemble] // see Include
	awaited  atomic.Pointer[func() error]    // see Await
	closed   atomic.Bool                     // see RequireLogin
}

// NewWords returns the words about source. Those in the whitelist are answered
// to clients, "*" stands for all, and srvr is always among them, as in
// ZooKeeper (4lw.commands.whitelist).
func NewWords(source Source, whitelist []string) *Words {
	w := &Words{answerer: &answerer{source: source, enabled: map[string]bool{"srvr": true}, now: time.Now}}
	w.words = map[string]func() string{
		"conf": w.conf, "cons": w.cons, "crst": w.crst, "dirs": w.dirs, "dump": w.dump,
		"envi": w.envi, "isro": w.isro, "mntr": w.mntr, "ruok": w.ruok, "srst": w.srst,
		"srvr": w.srvr, "stat": w.stat, "wchc": w.wchc, "wchp": w.wchp, "wchs": w.wchs,
	}
	for _, word := range whitelist {
		if word = strings.TrimSpace(word); word == "*" {
			for known := range w.words {
				w.enabled[known] = true
			}
		}
		w.enabled[word] = true
	}
	return w
}

// All returns the words there are, sorted.
func (w *Words) All() []string { return slices.Sorted(maps.Keys(w.words)) }

// Answer is what a client gets for a word; known is false if there is no such
// word.
func (w *Words) Answer(word string) (reply string, known bool) {
	if _, known := w.words[word]; !known {
		return "", false
	}
	if !w.enabled[word] {
		return word + " is not executed because it is not in the whitelist.\n", true
	}
	return w.say(word), true
}

// say answers a word whether or not it is in the whitelist.
func (w *Words) say(word string) string {
	always := word == "ruok" || word == "isro" || word == "envi"
	if !always && w.state() == away {
		return notServing
	}
	w.heavy.Lock()
	defer w.heavy.Unlock()
	return w.words[word]()
}

// state is how a server serves, as ZooKeeper calls it (isro, server_state).
type state string

const (
	readWrite state = "rw"
	readOnly  state = "ro"
	away      state = "null"
)

func (w *Words) state() state {
	switch {
	case w.source.Serving() == nil:
		return readWrite
	case w.source.ReadOnly():
		return readOnly
	}
	return away
}

// mode is how srvr, stat and mntr call the state.
func (w *Words) mode() string {
	s := w.source.Settings()
	switch {
	case w.state() == readOnly:
		return "read-only"
	case s.Leads:
		return "leader"
	case s.Member:
		return "follower"
	}
	return "standalone"
}

func (w *Words) ruok() string {
	if w.source.Serving() != nil {
		return notServing
	}
	if w.source.Aside() != nil { // load balancers ask this
		return "This server has stepped aside\n"
	}
	return "imok"
}

func (w *Words) isro() string { return string(w.state()) }

func (w *Words) crst() string {
	w.source.ResetConnections()
	return "Connection stats reset.\n"
}

func (w *Words) srst() string {
	w.source.ResetFigures()
	return "Server stats reset.\n"
}
