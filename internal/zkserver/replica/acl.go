package replica

import (
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/znode"
)

// acls keeps one copy of each ACL in use (ReferenceCountedACLCache).
type acls struct {
	known map[string]*sharedACL
	key   []byte // scratch
}

type sharedACL struct {
	list  []znode.ACL
	key   string
	users int
}

// acquire returns the copy to use instead of list, or nil if list needs none.
func (a *acls) acquire(list []znode.ACL) *sharedACL {
	if len(list) == 0 || &list[0] == &znode.OpenACL[0] {
		return nil
	}
	a.key = record.AppendACL(a.key[:0], list)
	s := a.known[string(a.key)]
	if s == nil {
		s = &sharedACL{list: list, key: string(a.key)}
		a.known[s.key] = s
	}
	s.users++
	return s
}

// release gives back what acquire returned.
func (a *acls) release(s *sharedACL) {
	if s == nil {
		return
	}
	if s.users--; s.users == 0 {
		delete(a.known, s.key)
	}
}
