package zkcli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

const persistent, recursive = "PERSISTENT", "PERSISTENT_RECURSIVE"

// mode reports whether -m asks for a recursive watch.
func (c *call) mode() (all bool, err error) {
	switch name, _ := c.options.GetString("mode"); strings.ToUpper(name) { // the flag is a string
	case persistent:
		return false, nil
	case recursive:
		return true, nil
	default:
		return false, fmt.Errorf("-m %s: must be %s or %s", name, persistent, recursive)
	}
}

func addWatch(ctx context.Context, c *call) error {
	c.warnSessionEnds("the watch ends")
	_, err := c.watch(ctx)
	return err
}

// watch adds a persistent watch. Calling remove removes it, unless the session already had it.
func (c *call) watch(ctx context.Context) (remove func(), err error) {
	all, err := c.mode()
	if err != nil {
		return nil, err
	}
	which := proto.WatcherPersistent
	if all {
		which = proto.WatcherPersistentRecursive
	}
	existed := c.Watches(c.path, all)
	return func() {
		if !existed {
			_ = c.RemoveWatches(context.WithoutCancel(ctx), c.path, which, false) // otherwise it ends with the session
		}
	}, c.AddWatch(ctx, c.path, all)
}

// maxQueuedEvents is how many events may wait to be printed. If more arrive, watch fails.
const maxQueuedEvents = 1024

func watchPath(ctx context.Context, c *call) error {
	most, _ := c.options.GetInt("events") // the flag is an int
	events := make(chan zkclient.Event, maxQueuedEvents)
	c.result = alreadyPrinted
	c.sendEventsTo(events)
	defer c.sendEventsTo(nil)
	remove, err := c.watch(ctx)
	if err != nil {
		return err
	}
	if len(c.o.Command) == 0 {
		c.logf("waiting for events; press Ctrl-C to stop")
		defer remove()
	}
	return c.wait(ctx, events, most)
}

// wait prints events as they arrive, and stops after most events unless that is 0. Reaching Options.Watching is an
// error only if a number of events was requested.
func (c *call) wait(ctx context.Context, events <-chan zkclient.Event, most int) error {
	var over <-chan time.Time
	if c.o.Watching > 0 {
		over = time.After(c.o.Watching)
	}
	for n := 0; most == 0 || n < most; n++ {
		select {
		case e, ok := <-events:
			if !ok {
				return errors.New("events come faster than they can be printed")
			}
			if err := c.printEvent(e); err != nil {
				return err
			}
		case <-over:
			if most > 0 {
				return fmt.Errorf("only %d of %d events came within %v (--timeout)", n, most, c.o.Watching)
			}
			return nil
		case <-c.Context().Done():
			return context.Cause(c.Context())
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return nil
}

// printEvent prints an event for the watch command.
func (c *call) printEvent(e zkclient.Event) error {
	if c.o.Format == nil {
		c.print("%s", eventText(e))
		return c.out.flush()
	}
	body, err := json.Marshal(map[string]any{"type": eventNames[e.Type], "path": e.Path, "zxid": e.Zxid})
	if err == nil {
		err = c.o.Format(c.out, []byte(escapeControls(string(body))))
	}
	return errors.Join(err, c.out.flush())
}

var eventNames = map[znode.EventType]string{
	znode.EventCreated: "NodeCreated", znode.EventDeleted: "NodeDeleted", znode.EventDataChanged: "NodeDataChanged", znode.EventChildrenChanged: "NodeChildrenChanged",
}

// eventText formats an event like ZooKeeper's WatchedEvent.toString.
func eventText(e zkclient.Event) string {
	return fmt.Sprintf("WatchedEvent state:SyncConnected type:%s path:%s zxid: %d", eventNames[e.Type], named(e.Path), e.Zxid)
}

var watcherTypes = []struct {
	option, letter, what string
	t                    proto.WatcherType
}{
	{"children", "c", "those of the children's names", proto.WatcherChildren},
	{"data", "d", "those of the data", proto.WatcherData},
	{"persistent", "p", "those of addWatch -m PERSISTENT", proto.WatcherPersistent},
	{"recursive", "r", "those of addWatch -m PERSISTENT_RECURSIVE", proto.WatcherPersistentRecursive},
	{"any", "a", "all of them", proto.WatcherAny},
}

func removeWatches(ctx context.Context, c *call) error {
	which := proto.WatcherAny
	for _, t := range watcherTypes {
		if c.has(t.option) {
			which = t.t
			break
		}
	}
	return c.RemoveWatches(ctx, c.path, which, c.has("local"))
}

func printWatches(_ context.Context, c *call) error {
	if len(c.args) == 0 {
		state := "on"
		if c.muted.Load() {
			state = "off"
		}
		c.print("printwatches is %s", state)
		return nil
	}
	c.muted.Store(c.args[0] != "on")
	return nil
}

// sendEventsTo redirects events to a channel. With nil, the shell prints them again.
func (s *shell) sendEventsTo(to chan zkclient.Event) {
	s.eventsMu.Lock()
	defer s.eventsMu.Unlock()
	s.events = to
}

// handleEvent receives each event, before any reply that could show its change.
func (s *shell) handleEvent(e zkclient.Event) {
	s.eventsMu.Lock()
	defer s.eventsMu.Unlock()
	if s.events != nil {
		select {
		case s.events <- e:
		default:
			close(s.events)
			s.events = nil
		}
		return
	}
	if !s.muted.Load() {
		s.out.event("\nWATCHER::\n\n" + eventText(e) + "\n")
	}
}
