package zkserver

import (
	"errors"

	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/internal/zkserver/replica"
	"github.com/hquorum/hquorum/shim/store"
)

// readable returns an error if the change makes the tree unreadable for this version: a later version has
// converted it, or a snapshot is being restored over it.
func (s *Server) readable(c store.Change) error {
	for i := range c.Events {
		if e := &c.Events[i]; e.Key == record.MetaKey && !e.Delete {
			if _, err := s.replica.CheckFormat(e.Value); !errors.Is(err, replica.ErrFormat) {
				return err
			}
		}
	}
	return nil
}
