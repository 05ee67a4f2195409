package hbasemodel

import "github.com/hquorum/hquorum/hbasemodel/payload"

// Author is the client that requested a transaction.
type Author struct {
	Session SessionID
	// Address is the client's host:port, or empty if it is not known.
	Address string
}

// stranger describes the author of a change. It returns "" if the author is unknown or one of the cluster's servers.
func (b *eventBuilder) stranger(zxid int64, deleted bool) string {
	if b.author == nil || zxid == 0 {
		return ""
	}
	by, known := b.author(zxid)
	if !known || by.Session == 0 || b.cluster.ownerOf(by.Session) != (payload.ServerName{}) {
		return ""
	}
	text := "written by session "
	if deleted {
		text = "deleted by session "
	}
	text += by.Session.String()
	if by.Address != "" {
		text += " from " + by.Address
	}
	return text + ", which is not a server of this HBase"
}

// mayBeStranger is like stranger, but also true if a source that names authors has forgotten this one.
func (b *eventBuilder) mayBeStranger(zxid int64) bool {
	if b.author == nil || zxid == 0 {
		return false
	}
	by, _ := b.author(zxid)
	return b.cluster.ownerOf(by.Session) == (payload.ServerName{})
}
