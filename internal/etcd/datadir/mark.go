package datadir

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/etcd/files"
	"github.com/hquorum/hquorum/internal/etcd/verify"
	"github.com/hquorum/hquorum/internal/storage/checksum"
	"github.com/hquorum/hquorum/internal/storage/fault"
	"github.com/hquorum/hquorum/internal/storage/record"
	"github.com/hquorum/hquorum/shim/store"
)

// This file keeps two marker files in etcd's directory, which carry a decision over to the next start: that the data is
// damaged, or that it no longer belongs to the quorum.

// damagedMark is a file in etcd's directory that contains the finding of the check that stopped the member.
const damagedMark = "DAMAGED"

// ErrDiffers is damage that only the other members can see. Its text is stored in the mark, and must not change.
var ErrDiffers = fmt.Errorf("%w: it differs", record.ErrDamaged)

// MarkDamaged stores a finding for the next start. Examine then reports it, unless the data is intact by then.
func MarkDamaged(dataDir string, finding error) error {
	return disk.Replace(filepath.Join(dataDir, "etcd", damagedMark), []byte(finding.Error()+"\n"))
}

// reviewMark returns the finding in the mark, or "". It removes a mark that no longer applies: because the data is
// intact, or because no other member is left to replace it from.
func (d Dir) reviewMark() (finding string, err error) {
	name := filepath.Join(d.Etcd(), damagedMark)
	mark, err := os.ReadFile(name)
	if errors.Is(err, fs.ErrNotExist) {
		return "", nil
	}
	if err != nil {
		return "", fault.Dir(d.Etcd(), err)
	}
	finding = cmp.Or(strings.TrimSpace(string(mark)), record.ErrDamaged.Error())
	var obsolete bool
	err = d.Inspect(func(f *files.Files) error {
		obsolete = len(f.Members()) == 1 || !strings.HasPrefix(finding, ErrDiffers.Error()) && d.isIntact(f)
		return nil
	})
	if err != nil || !obsolete {
		return finding, nil //nolint:nilerr // files that cannot be checked do not refute the finding
	}
	if err := os.Remove(name); err != nil {
		return "", fault.Dir(d.Etcd(), err)
	}
	d.Log.Warn().Str("finding", finding).
		Msg("the finding that stopped this member no longer applies, so it starts; check its disk and its memory")
	return "", nil
}

// isIntact repeats the checks that a running member makes by itself.
func (d Dir) isIntact(f *files.Files) bool {
	ctx := context.Background()
	report, err := checksum.Verify(ctx, Keys{f, d.Prefix}, nil)
	return err == nil && report.Sealed && files.CompareWithDisk(ctx, files.DatabaseFile(d.Etcd())) == nil
}

// Keys are hquorum's keys in the files of a stopped etcd.
type Keys struct {
	Files  *files.Files
	Prefix string // empty means the default
}

// Load reads the keys as store.Store's Load does.
func (s Keys) Load(_ context.Context, each func(store.KV) error) (rev store.Revision, err error) {
	for _, k := range s.Files.Keys() {
		rev = max(rev, store.Revision(k.Modified))
		if key, ours := strings.CutPrefix(k.Name, cmp.Or(s.Prefix, verify.DefaultPrefix)); ours && err == nil {
			err = each(store.KV{
				Key: store.Key(key), Value: bytes.Clone(k.Value),
				ModRevision: store.Revision(k.Modified), Lease: store.LeaseID(k.Lease),
			})
		}
	}
	return rev, err
}

// retiredMark is a file in etcd's directory that records why the data must not be served again.
const retiredMark = "RETIRED"

// Retire records that d's data does not belong to the quorum.
func (d Dir) Retire(why bootstrap.Retirement) error {
	text, _ := json.Marshal(why) // it has only plain fields
	if err := disk.Replace(filepath.Join(d.Etcd(), retiredMark), append(text, '\n')); err != nil {
		return fault.Dir(d.Path, err)
	}
	return nil
}

// Retired returns what Retire has recorded, or nil.
func (d Dir) Retired() (*bootstrap.Retirement, error) {
	text, err := os.ReadFile(filepath.Join(d.Etcd(), retiredMark))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil //nolint:nilnil // the data is in use
	}
	if err != nil {
		return nil, fault.Dir(d.Path, err)
	}
	why := &bootstrap.Retirement{}
	if json.Unmarshal(text, why) != nil || why.Reason == "" {
		why = &bootstrap.Retirement{Reason: "this member's data was retired"}
	}
	return why, nil
}

// Reinstate undoes Retire.
func (d Dir) Reinstate() error {
	if err := os.Remove(filepath.Join(d.Etcd(), retiredMark)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fault.Dir(d.Path, err)
	}
	return Writable(d.Etcd())
}
