package quorum

import (
	"context"
	"errors"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/internal/zk/proto"
	"github.com/hquorum/hquorum/internal/zkclient"
	"github.com/hquorum/hquorum/shim/znode"
)

// Watch reads a znode, which need not be there: then the Stat is nil. The channel
// is closed when the znode has been created, changed or deleted since, or the
// session has ended. It may be closed already where that happened during the call.
func (s *Session) Watch(ctx context.Context, path string) (data []byte, stat *zk.Stat, changed <-chan struct{}, err error) {
	p, err := checked(path)
	if err != nil {
		return nil, nil, nil, err
	}
	for {
		changed := s.watched(path) // before the request, so that no event is missed
		data, stat, err := s.client.Get(ctx, p, true)
		if err == nil {
			return data, statOf(stat), changed, nil
		}
		if errors.Is(err, proto.NoNode) {
			_, err = s.client.Exists(ctx, p, true)
		}
		switch {
		case errors.Is(err, proto.NoNode):
			return nil, nil, changed, nil
		case err != nil:
			return nil, nil, nil, explain(err)
		} // it is there now
	}
}

// watched returns the channel that all share who wait for a znode's next change.
func (s *Session) watched(path string) <-chan struct{} {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.watches[path] == nil {
		s.watches[path] = make(chan struct{})
	}
	return s.watches[path]
}

// handleEvent is called for each event, before anything that the server sent later is seen.
func (s *Session) handleEvent(e zkclient.Event) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if changed, ok := s.watches[string(e.Path)]; ok && e.Type != znode.EventChildrenChanged {
		close(changed)
		delete(s.watches, string(e.Path))
	}
}

// release lets go all who wait for changes.
func (s *Session) release() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, changed := range s.watches {
		close(changed)
	}
	clear(s.watches)
}
