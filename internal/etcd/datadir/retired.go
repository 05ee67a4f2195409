package datadir

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"time"

	"github.com/hquorum/hquorum/internal/base/disk"
	"github.com/hquorum/hquorum/internal/etcd/bootstrap"
	"github.com/hquorum/hquorum/internal/storage/fault"
)

// retiredMark is a file in etcd's directory that says why the data must not be served again.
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

// Gather moves what was derived from retired data into etcd's directory, so that SetAside takes it along. A journal, a
// history and a zxid of another past must not meet the quorum's.
func (d Dir) Gather() error {
	for _, name := range derived {
		err := os.Rename(filepath.Join(d.Path, name), filepath.Join(d.Etcd(), name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return fault.Dir(d.Path, err)
		}
	}
	return nil
}

// Scatter undoes Gather for data that was put back. What the member has derived from other data meanwhile is renamed.
func (d Dir) Scatter() error {
	suffix := fmt.Sprint(".", time.Now().Unix())
	for _, name := range derived {
		gathered, place := filepath.Join(d.Etcd(), name), filepath.Join(d.Path, name)
		if _, err := os.Lstat(gathered); err != nil {
			continue
		}
		err := os.Rename(place, place+suffix)
		if err == nil || errors.Is(err, fs.ErrNotExist) {
			err = os.Rename(gathered, place)
		}
		if err != nil {
			return fault.Dir(d.Path, err)
		}
	}
	return nil
}
