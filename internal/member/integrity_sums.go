package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"

	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/verify"
	"github.com/hquorum/hquorum/internal/member/transport"
	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// ErrWithdrawn is the alarm after a wrong checksum from the writer.
var ErrWithdrawn = errors.New("a wrong checksum was written, and has been withdrawn")

// errNoVerdict means that too few members answer to tell a damaged copy from a wrong checksum.
var errNoVerdict = errors.New("start all other members, whose copies show whether the data or its checksum is wrong")

// verifyAt verifies the checksums of this member's copy at rev, or at its current revision if rev is 0. It returns the
// revision that it has read.
func (c *integrityChecker) verifyAt(ctx context.Context, s *embedded.Server, rev int64) (int64, error) {
	if rev == 0 {
		now, err := s.KV().Range(ctx, &pb.RangeRequest{Key: []byte{0}, CountOnly: true, Serializable: true})
		if err != nil {
			return 0, err
		}
		rev = now.Header.Revision
	}
	return rev, verify.Checksum(ctx, verify.At(s.KV(), rev), s.ClusterID(), c.Dir.Prefix)
}

// checkSums verifies the checksums. If they are wrong, the other members' copies decide what that means.
func (c *integrityChecker) checkSums(ctx context.Context, s *embedded.Server) error {
	began := time.Now()
	rev, found := c.verifyAt(ctx, s, 0)
	if found == nil {
		c.wasIntact.Store(true)
	}
	others := s.OtherVoters()
	if !errors.Is(found, record.ErrDamaged) || len(others) == 0 {
		return c.conclude(s, found)
	}
	same, patience := 0, transport.CallTimeout+4*time.Since(began) // the others read as much as this member has
	for i, m := range others {
		switch theirs, err := c.askFinding(ctx, m, rev, patience); {
		case err == nil && theirs == found.Error():
			same++
		case err == nil:
			return c.conclude(s, found)
		default:
			if differing, _ := dissenters(ctx, s, c.Peers, others[i:i+1]); len(differing) > 0 {
				return c.conclude(s, found)
			}
		}
	}
	// Two members that started with the same damage may be copies of one disk, and the absent one may be right.
	if majority := 2*(same+1) > len(others)+1; same < len(others) && (!majority || !c.wasIntact.Load()) {
		return fmt.Errorf("%w; %w", found, errNoVerdict)
	}
	if !errors.Is(found, checksum.ErrSeal) {
		return fmt.Errorf("%w, on all members: the program that wrote it must write it again", found)
	}
	return c.withdraw(ctx, s, rev)
}

// withdraw deletes a checksum that was wrong when it was written. The next write carries a new one.
func (c *integrityChecker) withdraw(ctx context.Context, s *embedded.Server, rev int64) error {
	key := cmp.Or(c.Dir.Prefix, verify.DefaultPrefix) + record.SumKey
	remove := &pb.RequestOp_RequestDeleteRange{RequestDeleteRange: &pb.DeleteRangeRequest{Key: []byte(key)}}
	if _, err := s.KV().Txn(ctx, &pb.TxnRequest{Success: []*pb.RequestOp{{Request: remove}}}); err != nil {
		return fmt.Errorf("withdraw a wrong checksum: %w; %w", err, errNoVerdict)
	}
	alarm := fmt.Errorf("%w at %s, because the members' copies agree: test the memory of the member that led then",
		ErrWithdrawn, time.Now().UTC().Format(time.RFC3339))
	s.Alarm.Set(alarm)
	c.Dir.Log.Error().Int64("revision", rev).Msg(alarm.Error())
	return nil
}
