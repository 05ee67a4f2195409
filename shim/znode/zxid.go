package znode

import "fmt"

// Zxid is the id of a transaction: they rise, and those that one server writes in a row have no
// gaps.
type Zxid int64

// SessionID identifies a session. Ids that this server makes are positive and
// never look like a container or TTL owner.
type SessionID int64

// Hex returns id as ZooKeeper writes it: 0x and its digits.
func (id SessionID) Hex() string { return fmt.Sprintf("0x%x", uint64(id)) }
