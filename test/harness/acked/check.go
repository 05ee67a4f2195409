package acked

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// CheckNames checks that a server has every znode that was acknowledged so far, once and in order. The writers go on.
func (l *Load) CheckNames(address string) {
	l.t.Helper()
	l.checkEach(address, (*Writer).checkNames)
}

// Check stops the writers, and compares all their acknowledged writes with the data on a server.
func (l *Load) Check(address string) {
	l.t.Helper()
	l.Stop()
	l.checkEach(address, func(w *Writer, reader *zk.Conn) error {
		return errors.Join(w.checkNames(reader), w.checkData(reader), w.checkSession(reader))
	})
}

func (l *Load) checkEach(address string, check func(*Writer, *zk.Conn) error) {
	l.t.Helper()
	reader := peer.Client(l.t, address, sessionTimeout)
	defer reader.Close()
	for _, w := range l.Writers {
		err := check(w, reader)
		if err != nil {
			l.t.Errorf("%s at %s: %v", w.Root, address, err)
		}
	}
}

func (w *Writer) checkNames(reader *zk.Conn) error {
	missing := map[any]bool{}
	for path := range w.created.Range {
		missing[path] = true
	}
	names, _, err := reader.Children(w.Root)
	if err != nil {
		return err
	}
	numbers := map[string]int{} // by their sequence numbers
	for _, name := range names {
		delete(missing, w.Root+"/"+name)
		if number, sequence, found := strings.Cut(name, "-"); found {
			numbers[sequence], _ = strconv.Atoi(number) // 0 is out of order
		}
	}
	for path := range missing {
		return fmt.Errorf("%d acknowledged znodes are gone, such as %s; want none", len(missing), path)
	}
	last := 0
	for _, sequence := range slices.Sorted(maps.Keys(numbers)) {
		if numbers[sequence] <= last {
			return fmt.Errorf("got write %d after write %d; want a later one", numbers[sequence], last)
		}
		last = numbers[sequence]
	}
	return nil
}

func (w *Writer) checkData(reader *zk.Conn) error {
	for path, want := range w.created.Range {
		got, _, err := reader.Get(path.(string))
		if err != nil || string(got) != want {
			return errors.Join(err, fmt.Errorf("%s: got %.40q (%d bytes); want %.40q", path, got, len(got), want))
		}
	}
	if w.counter == 0 {
		return errors.New("got no answer to any write of the counter; want one")
	}
	return w.checkCounter(reader)
}

func (w *Writer) checkCounter(reader *zk.Conn) error {
	data, stat, err := reader.Get(w.Root + "/counter")
	if err != nil {
		return err
	}
	counter, _ := strconv.Atoi(string(data)) // 0 until the first write
	if counter < w.counter || stat.Version < w.stat.Version || stat.Version > w.stat.Version+w.tries {
		return fmt.Errorf("got the counter %q at version %d; want %d at version %d, and at most %d more writes",
			data, stat.Version, w.counter, w.stat.Version, w.tries)
	}
	there, _, err := reader.Exists(fmt.Sprint(w.Root, "/m", counter))
	if err == nil && counter%3 == 2 && !there {
		return fmt.Errorf("got the counter of multi %d; want its znode too", counter)
	}
	return err
}

func (w *Writer) checkSession(reader *zk.Conn) error {
	_, stat, err := reader.Get(w.Root + "/alive")
	if err != nil {
		return fmt.Errorf("its ephemeral znode: %w", err)
	}
	if got := w.conn.SessionID(); got != w.session || stat.EphemeralOwner != w.session {
		return fmt.Errorf("got session %#x and an ephemeral of %#x; want %#x", got, stat.EphemeralOwner, w.session)
	}
	return nil
}
