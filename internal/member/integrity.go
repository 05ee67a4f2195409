package member

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"go.etcd.io/etcd/api/v3/version"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/datadir"
	"github.com/hquorum/hquorum/internal/etcd/embedded"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/etcd/verify"
	"github.com/hquorum/hquorum/internal/member/transport"
	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
)

// This file checks the data of a running embedded etcd: against its checksums, against the disk, and against the other
// members. A damaged member stops, so that it cannot pass its data on. A standalone server keeps running, and reports
// what to do. A checksum that is wrong on all members is the writer's fault: the members delete it, and keep running.

// verdictInterval is how often a starting member with wrong checksums asks the others for their findings.
const verdictInterval = 500 * time.Millisecond

// integrityChecker checks the data of an embedded etcd. It is safe for concurrent use.
type integrityChecker struct {
	Dir   datadir.Dir
	Peers *transport.Client // nil for a standalone server; set before etcd starts

	fatal     fault.Latest // the damage that has stopped this member; never cleared
	wasIntact atomic.Bool  // the checksums have been right at some time since the start; never cleared
	sending   sendCheck
}

// Fatal returns the damage that has stopped this member, or nil.
func (c *integrityChecker) Fatal() error { return c.fatal.Get() }

// Verify runs all checks.
func (c *integrityChecker) Verify(ctx context.Context, s *embedded.Server) error {
	err := c.checkSums(ctx, s)
	if err == nil {
		err = c.handleDamage(s, files.CompareWithDisk(ctx, files.DatabaseFile(c.Dir.Etcd())))
	}
	if err == nil {
		err = c.handleDamage(s, c.compareMembers(ctx, s))
	}
	return err
}

// Compare returns an error if this member's data differs from that of the other members. If its checksums are wrong,
// Compare waits until enough members respond to determine the cause. Call it at startup: from then on, the others can
// ask this member for its finding.
func (c *integrityChecker) Compare(ctx context.Context, s *embedded.Server) error {
	s.HandleChecks(c.findingHandler(s))
	for logged := false; len(s.OtherVoters()) > 0; logged = true {
		err := c.checkSums(ctx, s)
		if fatal := cmp.Or(c.Fatal(), s.Crash()); fatal != nil {
			return fatal
		}
		if !errors.Is(err, errNoVerdict) {
			break
		}
		if !logged {
			c.Dir.Log.Error().Err(err).Msg("this member serves nobody yet")
		}
		if err := timeouts.Sleep(ctx, verdictInterval); err != nil {
			return err
		}
	}
	return c.handleDamage(s, c.compareMembers(ctx, s))
}

// handleDamage adds advice to an error about damage. It also stops the member, unless it is the only one.
func (c *integrityChecker) handleDamage(s *embedded.Server, err error) error {
	if !errors.Is(err, record.ErrDamaged) {
		return err
	}
	if len(s.Members()) == 1 {
		return fmt.Errorf("%w. Check the disk of %s, and restore a snapshot to another directory (hquorum snapshot "+
			"restore). If this server is running, save one first: it takes the tree from memory", err, c.Dir.Path)
	}
	if datadir.MarkDamaged(c.Dir.Path, err) == nil {
		err = fmt.Errorf("%w. Check the disk of %s; %w", err, c.Dir.Path, fault.ErrRestart)
	} else {
		err = fmt.Errorf("%w. Check the disk of %s. Then move that directory aside, and start this member again",
			err, c.Dir.Path)
	}
	c.fatal.Set(err)
	s.Fail(fault.Crash{Reason: err.Error()})
	return err
}

// ErrWithdrawn is the alarm that is raised after a checksum was deleted because its writer had computed it wrongly.
var ErrWithdrawn = errors.New("a wrong checksum was written, and has been withdrawn")

// errNoVerdict means that too few members respond to distinguish a damaged copy from a wrong checksum.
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
		return c.handleDamage(s, found)
	}
	same, timeout := 0, transport.CallTimeout+4*time.Since(began) // the others read as much as this member has
	for i, m := range others {
		switch theirs, err := c.askFinding(ctx, m, rev, timeout); {
		case err == nil && theirs == found.Error():
			same++
		case err == nil:
			return c.handleDamage(s, found)
		default:
			if differing, _ := differingMembers(ctx, s, c.Peers, others[i:i+1]); len(differing) > 0 {
				return c.handleDamage(s, found)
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

const (
	// maxHashedBytes is the size of the largest database that is compared. A member applies no writes while it
	// hashes.
	maxHashedBytes = 256 << 20
	// compareTimeout bounds a comparison. A member that has not answered by then is ignored.
	compareTimeout = time.Second
	// findingTimeout is how long a member has to verify the checksums of a database of that size.
	findingTimeout = 10 * time.Second
)

// compareMembers compares the hash of the database with those of the other members. This finds what checksums cannot:
// data that is consistent in itself, but differs from the cluster's. This member counts as damaged if a majority
// agrees on a different hash, and a second comparison confirms that. etcd's own check is of no use here, because its
// alarm makes all members refuse writes.
func (c *integrityChecker) compareMembers(ctx context.Context, s *embedded.Server) error {
	others := s.OtherVoters()
	if _, inUse, _ := s.Database(); len(others) == 0 || inUse > maxHashedBytes {
		return nil
	}
	differing, agreeing := differingMembers(ctx, s, c.Peers, others)
	if agreeing == len(others) {
		c.confirmCopy()
	}
	if len(differing) > 0 {
		differing, _ = differingMembers(ctx, s, c.Peers, others)
	}
	var names []string
	for _, m := range differing {
		// A damaged member and its copy agree, too, so an unconfirmed copy gives no finding here.
		found, err := c.askFinding(ctx, m, 0, findingTimeout)
		if err == nil && found == "" {
			names = append(names, m.Name)
		}
	}
	switch {
	case len(names) > (len(others)+1)/2:
		return fmt.Errorf("%w from that of %s, which agree", datadir.ErrDiffers, strings.Join(names, " and "))
	case len(names) > 0:
		c.Dir.Log.Warn().Strs("members", names).
			Msg("these members have different data from this one: run `hquorum check` on each, " +
				"while all of them are up; if that finds nothing, test the disks and the memory of these members " +
				"and of this one")
	}
	return nil
}

// differingMembers returns the largest group of members that agree with each other, but not with this one. It also
// counts the members that agree with this one.
func differingMembers(
	ctx context.Context, s *embedded.Server, p *transport.Client, others []bootstrap.Member,
) (largest []bootstrap.Member, agreeing int) {
	ctx, cancel := context.WithTimeout(ctx, compareTimeout)
	defer cancel()
	kv := s.KV()
	latest := &pb.RangeRequest{Key: []byte{0}, CountOnly: true}
	before, err := kv.Range(ctx, latest)
	if err != nil {
		return nil, 0
	}
	rev := before.Header.Revision
	answers := make([]*embedded.Hash, len(others))
	var asking sync.WaitGroup
	for i, m := range others {
		asking.Go(func() { answers[i] = askHash(ctx, s, p, m, rev) })
	}
	own, err := s.Hash(ctx, rev)
	asking.Wait()
	if err != nil {
		return nil, 0
	}
	// This read is linearizable: no member can have had a later revision before it.
	after, err := kv.Range(ctx, latest)
	groups := map[uint32][]bootstrap.Member{}
	for i, a := range answers {
		if a == nil {
			continue
		}
		missed := err == nil && a.Latest > after.Header.Revision
		if missed || a.Compacted == own.Compacted && a.Sum != own.Sum {
			if groups[a.Sum] = append(groups[a.Sum], others[i]); len(groups[a.Sum]) > len(largest) {
				largest = groups[a.Sum]
			}
		} else if a.Sum == own.Sum {
			agreeing++
		}
	}
	return largest, agreeing
}

// askHash returns a member's hash at rev, or nil. It waits for a member that has not applied rev yet. It ignores a
// member with another version of etcd, which may hash differently.
func askHash(ctx context.Context, s *embedded.Server, p *transport.Client, m bootstrap.Member,
	rev int64) *embedded.Hash {
	if handshake, err := p.ProbeMember(ctx, s.Quorum(), m); err != nil || handshake.Etcd != version.Version {
		return nil
	}
	for _, url := range m.URLs {
		for {
			answer, err := s.AskHash(ctx, &p.Client, url, rev)
			if err == nil {
				return &answer
			}
			if !errors.Is(err, rpctypes.ErrFutureRev) || timeouts.Sleep(ctx, compareTimeout/10) != nil {
				break
			}
		}
	}
	return nil
}

// maxFindingBytes limits the length of a finding. A finding is the result of a member's check of its checksums: a
// description of the damage, or "" for none. Members compare findings as text, so these texts must stay the same
// between releases.
const maxFindingBytes = 64 << 10

// findingHandler returns the handler that serves askFinding.
func (c *integrityChecker) findingHandler(s *embedded.Server) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.FormValue("member") != s.ID() {
			http.Error(w, "another member has this address now", http.StatusConflict)
			return
		}
		rev, err := strconv.ParseInt(r.FormValue("revision"), 10, 64)
		if err != nil || rev < 0 {
			http.Error(w, "revision must be a number of 0 or more", http.StatusBadRequest)
			return
		}
		if rev == 0 && c.isCopy() { // the caller is counting independent copies that differ from its own
			http.Error(w, "this member's data is an unconfirmed copy", http.StatusConflict)
			return
		}
		switch _, err := c.verifyAt(r.Context(), s, rev); {
		case errors.Is(err, record.ErrDamaged):
			_, _ = io.WriteString(w, err.Error()) // the caller may have gone
		case err != nil:
			http.Error(w, err.Error(), http.StatusServiceUnavailable)
		}
	}
}

// askFinding returns a member's finding at rev, or at its own current revision if rev is 0.
func (c *integrityChecker) askFinding(
	ctx context.Context, m bootstrap.Member, rev int64, timeout time.Duration,
) (finding string, err error) {
	client := &http.Client{Transport: c.Peers.Transport, Timeout: timeout}
	question := fmt.Sprintf("%s?member=%s&revision=%d", embedded.CheckPath, m.ID, rev)
	err = errors.New("the member has no address")
	for _, url := range m.URLs {
		finding, err = getFinding(ctx, client, url+question)
		if err == nil {
			break
		}
	}
	return finding, err
}

func getFinding(ctx context.Context, client *http.Client, url string) (string, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, http.NoBody)
	if err != nil {
		return "", err
	}
	resp, err := client.Do(req)
	if err != nil {
		return "", err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return "", errors.New(resp.Status)
	}
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxFindingBytes))
	return string(text), err
}

// copyMark returns the path of the file that marks this member's data as an unconfirmed copy. A member that has
// received the leader's database also has any damage in it, so it must not count as a second vote against a third
// member. The mark survives a restart, and stays until all members have had the same hash.
func (c *integrityChecker) copyMark() string { return filepath.Join(c.Dir.Etcd(), "COPIED") }

// MarkCopies returns a handler that passes requests on to etcd's, and notes when this member is sent a database.
func (c *integrityChecker) MarkCopies(etcd http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if embedded.IsSnapshot(r) {
			if err := disk.Replace(c.copyMark(), nil); err != nil { // the quorum may need this member all the same
				c.Dir.Log.Warn().Err(err).Msg("cannot note that this member's data is a copy of the leader's")
			}
		}
		etcd.ServeHTTP(w, r)
	})
}

func (c *integrityChecker) isCopy() bool {
	_, err := os.Stat(c.copyMark())
	return err == nil
}

// confirmCopy removes the mark, so that this member's data counts as an independent copy again.
func (c *integrityChecker) confirmCopy() {
	if err := os.Remove(c.copyMark()); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.Dir.Log.Warn().Err(err).Msg("cannot note that the other members have confirmed this member's data")
	}
}

const (
	// slowSendCheck is less than the 5 s that the receiver of a raft snapshot waits.
	slowSendCheck = 3 * time.Second
	// sendCheckDelay is the pause after a check that has failed.
	sendCheckDelay = 3 * time.Second
	// sendCheckTTL bounds a check, and also how long the result of a slow check is reused.
	sendCheckTTL = 15 * time.Minute
)

// MaySend waits until s has verified its database, and may send it to another member. It returns false only if s stops,
// as it does for damage. Use it as embedded.Config.MaySend.
func (c *integrityChecker) MaySend(s *embedded.Server) bool {
	return c.sending.await(s.Stopped(), func() error {
		ctx, cancel := context.WithTimeout(context.Background(), sendCheckTTL)
		defer cancel()
		return c.checkSums(ctx, s)
	})
}

// sendCheck caches the result of a check that may have taken longer than the snapshot's receiver waits. Raft then sends
// the snapshot again, and that attempt reuses the result, so even a large database gets through.
type sendCheck struct {
	mu         sync.Mutex
	validUntil time.Time
}

// await repeats check until it succeeds. It returns false if stopped is closed first.
func (c *sendCheck) await(stopped <-chan struct{}, check func() error) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for began := time.Now(); began.After(c.validUntil); began = time.Now() {
		err := check()
		if err == nil {
			if time.Since(began) >= slowSendCheck {
				c.validUntil = began.Add(sendCheckTTL)
			}
			break
		}
		select {
		case <-stopped:
			return false
		case <-time.After(sendCheckDelay):
		}
	}
	return true
}
