package kerberos

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io/fs"
	"time"

	"github.com/jcmturner/gokrb5/v8/types"

	"github.com/hquorum/hquorum/internal/base/input"
)

// cached reads the credentials cache: whose it is, and the tickets in it.
func (c *Client) cached() (principal, []*ticket, error) {
	none := principal{}
	path, err := cacheFile(c.o.Cache)
	if err != nil {
		return none, nil, err
	}
	b, err := input.ReadBytes(path)
	if errors.Is(err, fs.ErrNotExist) {
		return none, nil, fmt.Errorf("%w: there is no credentials cache %s: run kinit, or name a keytab",
			ErrNoCredentials, path)
	}
	if err != nil {
		return none, nil, fmt.Errorf("%w: the credentials cache: %w", ErrNoCredentials, err)
	}
	who, all, ok := readCache(b)
	if !ok {
		return none, nil, fmt.Errorf("%w: %s is not a credentials cache", ErrNoCredentials, path)
	}
	if c.o.Principal != "" {
		wanted, err := c.parseOwn(c.o.Principal, []string{who.String()})
		if err != nil {
			return none, nil, err
		}
		if !who.is(wanted) {
			return none, nil, fmt.Errorf("%w: the credentials cache %s belongs to %s, not to %s",
				ErrNoCredentials, path, who, wanted)
		}
	}
	return who, all, nil
}

// reader reads what a credentials cache is made of; broken is for good.
type reader struct {
	rest   []byte
	broken bool
}

func (r *reader) bytes(n uint32) []byte {
	if uint64(n) > uint64(len(r.rest)) {
		r.broken, r.rest = true, nil
		return nil
	}
	b := r.rest[:n:n]
	r.rest = r.rest[n:]
	return b
}

func (r *reader) u16() uint16 {
	if b := r.bytes(2); b != nil {
		return binary.BigEndian.Uint16(b)
	}
	return 0
}

func (r *reader) u32() uint32 {
	if b := r.bytes(4); b != nil {
		return binary.BigEndian.Uint32(b)
	}
	return 0
}

func (r *reader) data() []byte    { return r.bytes(r.u32()) }
func (r *reader) time() time.Time { return time.Unix(int64(r.u32()), 0) }

func (r *reader) principal() principal {
	p := principal{name: types.PrincipalName{NameType: int32(r.u32())}}
	n := r.u32()
	p.realm = string(r.data())
	for ; n > 0 && !r.broken; n-- {
		p.name.NameString = append(p.name.NameString, string(r.data()))
	}
	return p
}

// readCache reads a cache of version 3 or 4, which MIT and Java write. Entries that are
// no tickets, such as MIT's notes about itself (X-CACHECONF:), are left out.
//
// Source: MIT Kerberos, formats/ccache_file_format.
func readCache(b []byte) (who principal, all []*ticket, ok bool) {
	r := &reader{rest: b}
	version := r.u16()
	switch version {
	case 0x0504:
		r.bytes(uint32(r.u16())) // the header
	case 0x0503:
	default:
		return who, nil, false
	}
	who = r.principal()
	for len(r.rest) > 0 {
		t := &ticket{client: r.principal(), service: r.principal()}
		t.key.KeyType = int32(r.u16())
		if version == 0x0503 {
			r.u16() // once more
		}
		t.key.KeyValue = r.data()
		r.u32() // when the client proved itself
		r.u32() // from when it is good
		t.end = r.time()
		r.u32()               // until when it can be renewed
		r.bytes(1)            // whether it is from user to user
		r.u32()               // flags
		for range [2]bool{} { // addresses, authorization data
			for n := r.u32(); n > 0 && !r.broken; n-- {
				r.u16()
				r.data()
			}
		}
		text := r.data()
		r.data() // a second ticket
		if !r.broken && t.client.is(who) && t.ticket.Unmarshal(text) == nil {
			all = append(all, t)
		}
	}
	return who, all, !r.broken && len(who.name.NameString) > 0 && who.realm != ""
}
