package kerberos

import (
	"cmp"
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/jcmturner/gokrb5/v8/messages"
)

// This file sends requests to the KDCs of a realm over TCP. Requests are hedged: if one KDC is slow, the next is asked
// too.

const (
	// maxReplyBytes bounds the size of a KDC's reply.
	maxReplyBytes = 1 << 20
	// kdcTimeout is how long a KDC may take to answer. After kdcHeadStart, the next one is asked too.
	kdcTimeout, kdcHeadStart = 5 * time.Second, 300 * time.Millisecond
)

// kdcs returns the KDCs of a realm, beginning with the one that answered last.
func (c *Client) kdcs(realm string) ([]string, error) {
	all, err := c.conf.KDCs(realm)
	if err != nil {
		return nil, fmt.Errorf("%w: %s has no kdc for the realm %s, and neither does DNS (dns_lookup_kdc): %w",
			ErrKDC, c.conf.Path, realm, cmp.Or(c.conf.Unread, err))
	}
	if last := c.answered[realm]; last != "" {
		all = append([]string{last}, slices.DeleteFunc(all, func(kdc string) bool { return kdc == last })...)
	}
	return all, nil
}

// ask returns the first answer that one of a realm's KDCs gives, and remembers which one it was.
func (c *Client) ask(
	ctx context.Context, kdcs []string, request interface{ Marshal() ([]byte, error) }, realm string, to principal,
) ([]byte, error) {
	question, err := request.Marshal()
	if err != nil {
		return nil, fmt.Errorf("%w: %w", ErrOptions, err)
	}
	r := c.firstReply(ctx, kdcs, question)
	if r.err != nil {
		return nil, fmt.Errorf("%w in the realm %s: %s: %w: is it running, and is its address in %s right?",
			ErrKDC, realm, r.kdc, r.err, c.conf.Path)
	}
	c.answered[realm] = r.kdc
	var e messages.KRBError
	if e.Unmarshal(r.data) == nil {
		why := refusal(&e, c.who.String(), to.String(), c.now())
		return nil, &refusedError{e.ErrorCode, e.EData, fmt.Errorf("%w, says %s", why, r.kdc)}
	}
	return r.data, nil
}

type kdcReply struct {
	kdc  string
	data []byte
	err  error
}

// firstReply sends a request to the KDCs in order, kdcHeadStart apart or as soon as one fails, and returns the first
// reply. If none answers, it returns the last failure.
func (c *Client) firstReply(ctx context.Context, kdcs []string, question []byte) (r kdcReply) {
	var asking sync.WaitGroup
	defer asking.Wait()
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	replies := make(chan kdcReply, len(kdcs))
	for asked, failed := 0, 0; failed < len(kdcs); {
		var next <-chan time.Time
		if asked < len(kdcs) {
			kdc := kdcs[asked]
			asking.Go(func() {
				data, err := c.roundTrip(ctx, kdc, question)
				replies <- kdcReply{kdc, data, err}
			})
			asked, next = asked+1, time.After(kdcHeadStart)
		}
		select {
		case <-next:
		case r = <-replies:
			if r.err == nil {
				return r
			}
			failed++
		}
	}
	return r
}

// roundTrip sends a request to one KDC, and returns its reply.
func (c *Client) roundTrip(ctx context.Context, kdc string, question []byte) ([]byte, error) {
	ctx, cancel := context.WithTimeout(ctx, kdcTimeout)
	defer cancel()
	n, err := c.o.Dial(ctx, "tcp", kdc)
	if err != nil {
		var op *net.OpError
		if errors.As(err, &op) && op.Op == "dial" {
			err = op.Err // the caller adds the address
		}
		return nil, err
	}
	defer n.Close()
	defer context.AfterFunc(ctx, func() { _ = n.Close() })()
	if _, err := n.Write(append(binary.BigEndian.AppendUint32(nil, uint32(len(question))), question...)); err != nil {
		return nil, contextErrorOr(ctx, err)
	}
	var head [4]byte
	if _, err := io.ReadFull(n, head[:]); err != nil {
		return nil, contextErrorOr(ctx, err)
	}
	size := binary.BigEndian.Uint32(head[:])
	if size > maxReplyBytes {
		return nil, fmt.Errorf("an answer of %d bytes", size)
	}
	b := make([]byte, size)
	if _, err := io.ReadFull(n, b); err != nil {
		return nil, contextErrorOr(ctx, err)
	}
	return b, nil
}

// contextErrorOr returns the error of ctx if it has ended, because that closes the connection, and otherwise err.
func contextErrorOr(ctx context.Context, err error) error {
	if ctx.Err() != nil {
		return ctx.Err()
	}
	return err
}
