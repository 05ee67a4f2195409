package audit

import (
	"bytes"
	"io"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/rs/zerolog"
)

// messages returns the lines of text without times and levels.
func messages(text string) (all []string) {
	for line := range strings.Lines(text) {
		_, message, _ := strings.Cut(line, "Logger: ")
		all = append(all, strings.TrimSuffix(message, "\n"))
	}
	return all
}

// writer can accept only a part of each write, or block until gate is closed.
type writer struct {
	bytes.Buffer
	most int // the bytes that a Write accepts before it fails; 0 for no limit
	gate chan struct{}
}

func (w *writer) Write(b []byte) (int, error) {
	if w.gate != nil {
		<-w.gate
	}
	if w.most > 0 && len(b) > w.most {
		n, _ := w.Buffer.Write(b[:w.most])
		return n, io.ErrShortWrite
	}
	return w.Buffer.Write(b)
}

// No line is lost if the disk is full only for a short time.
func TestWriterFails(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &writer{most: 10}
		l := New(w, "hq", zerolog.Nop())
		l.Started()
		time.Sleep(time.Minute)
		if err := l.Close(); err != nil {
			t.Fatal(err)
		}
		if got := messages(w.String()); len(got) != 1 || got[0] != "user=hq\toperation=serverStart\tresult=success" {
			t.Errorf("%q", got)
		}
		l = New(&writer{most: 10}, "hq", zerolog.Nop())
		if err := l.Close(); err == nil {
			t.Error("it did not say that it could not write all")
		}
	})
}

// A disk that hangs blocks no caller, and the log reports how many lines were dropped.
func TestWriterHangs(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := &writer{gate: make(chan struct{})}
		l := New(w, "hq", zerolog.Nop())
		l.most = 1
		l.Started()
		synctest.Wait() // this line is with the writer
		for range 4 {
			l.Tell(Entry{Operation: "delete", Path: "/a", Result: Success})
		}
		begun := time.Now()
		err := l.Close()
		if err == nil || time.Since(begun) != farewell {
			t.Errorf("%v after %v", err, time.Since(begun))
		}
		close(w.gate)
		<-l.done
		want := "user=hq\toperation=serverStart\tresult=success\noperation=delete\tznode=/a\tresult=success\nuser=hq\toperation=auditLinesLost\tlines=3\tresult=failure"
		if got := strings.Join(messages(w.String()), "\n"); got != want {
			t.Errorf("%s", got)
		}
	})
}

func TestNilLogAcceptsAllCalls(t *testing.T) {
	var l *Log
	l.Started()
	l.Tell(Entry{Operation: "delete"})
	l.Stopping()
	if err := l.Close(); err != nil {
		t.Error(err)
	}
}
