package disks

import (
	"bytes"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/etcd/files"
)

// damage is a flipped bit or a truncated file.
type damage struct {
	kind, file string // relative to the data directory
	at         int
	mask       byte // 0: truncate the file at this byte
}

func (d damage) String() string {
	if d.mask == 0 {
		return fmt.Sprintf("%s cut to %d bytes", d.file, d.at)
	}
	return fmt.Sprintf("%s with bit %#02x of byte %d flipped", d.file, d.mask, d.at)
}

func (d damage) apply(dir string) error {
	name := filepath.Join(dir, d.file)
	if d.mask == 0 {
		return os.Truncate(name, int64(d.at))
	}
	file, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		return err
	}
	defer file.Close()
	var b [1]byte
	if _, err := file.ReadAt(b[:], int64(d.at)); err != nil {
		return err
	}
	_, err = file.WriteAt([]byte{b[0] ^ d.mask}, int64(d.at))
	return err
}

// kinds lists the kinds of files. Repeating a kind makes it more likely to be chosen.
var kinds = []string{"db", "db", "db", "db", "wal", "wal", "wal", "journal", "journal", "history", "snap", "other"}

func kindOf(file string) string {
	switch top, _, _ := strings.Cut(file, "/"); {
	case top == "journal", top == "history":
		return top
	case filepath.Base(file) == "db":
		return "db"
	case filepath.Ext(file) == ".wal", filepath.Ext(file) == ".snap":
		return filepath.Ext(file)[1:]
	}
	return "other"
}

// filesByKind returns the non-empty files of a data directory, by kind.
func filesByKind(dir string) (map[string][]string, error) {
	files := map[string][]string{}
	return files, fs.WalkDir(os.DirFS(dir), ".", func(file string, entry fs.DirEntry, err error) error {
		if err != nil || !entry.Type().IsRegular() || filepath.Ext(file) == ".tmp" {
			return err
		}
		info, err := entry.Info()
		if err == nil && info.Size() > 0 {
			files[kindOf(file)] = append(files[kindOf(file)], file)
		}
		return err
	})
}

// address matches server addresses. They are never damaged, so that no server calls a foreign host or port.
var address = regexp.MustCompile(`127\.0\.0\.1:\d+`)

// chooseDamage picks a byte in a data directory that holds live data.
func chooseDamage(random *rand.Rand, dir string) (damage, error) {
	files, err := filesByKind(dir)
	if err != nil {
		return damage{}, err
	}
	for {
		d := damage{kind: pick(random, kinds), mask: 1 << random.IntN(8)}
		if len(files[d.kind]) == 0 {
			continue
		}
		d.file = pick(random, files[d.kind])
		content, err := os.ReadFile(filepath.Join(dir, d.file))
		if err != nil {
			return d, err
		}
		parts, err := partsInUse(random, d.kind, content)
		if err != nil {
			return d, err
		}
		p := pick(random, parts)
		if d.at = p.from + random.IntN(p.to-p.from); random.IntN(5) == 0 {
			d.mask = 0
			return d, nil
		}
		near := max(d.at-32, 0)
		hit := func(found []int) bool { return near+found[0] <= d.at && d.at < near+found[1] }
		if !slices.ContainsFunc(address.FindAllIndex(content[near:min(d.at+32, len(content))], -1), hit) {
			return d, nil
		}
	}
}

func pick[T any](random *rand.Rand, all []T) T { return all[random.IntN(len(all))] }

// part is a byte range of a file.
type part struct{ from, to int }

const block = 4096

// partsInUse returns ranges of a file that hold live data. It favours the newest data and small structures.
func partsInUse(random *rand.Rand, kind string, content []byte) ([]part, error) {
	switch kind {
	case "db":
		return partsOfDatabase(random, content)
	case "wal":
		end := len(bytes.TrimRight(content, "\x00"))
		return []part{{0, end}, {0, min(end, 200)}, {max(end-16*block, 0), end}, {max(end-500, 0), end}}, nil
	case "journal":
		var parts []part
		for at := 0; at < len(content); at += block {
			if bytes.HasPrefix(content[at:], []byte("hqj")) {
				parts = append(parts, part{at, at + 200})
			}
		}
		return []part{parts[0], pick(random, parts), pick(random, parts), parts[len(parts)-1]}, nil
	}
	return []part{{0, len(content)}}, nil
}

// partsOfDatabase returns ranges around one key of one bucket, and the beginnings of a leaf page
// and of a branch or meta page.
func partsOfDatabase(random *rand.Rand, content []byte) ([]part, error) {
	type item struct{ key, end int }
	buckets := map[string][]item{}
	err := files.WalkBolt(content, func(bucket string, key, value []byte) error {
		if at := cap(content) - cap(key); key != nil {
			buckets[bucket] = append(buckets[bucket], item{at, at + len(key) + len(value)})
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	items := buckets["key"]
	switch random.IntN(3) {
	case 0:
		items = items[max(len(items)-10, 0):]
	case 1:
		items = buckets[pick(random, slices.Sorted(maps.Keys(buckets)))]
	}
	it := pick(random, items)
	var branches []int // and the two meta pages
	for at := 0; at < len(content); at += block {
		if kind := content[at+8]; (kind == 1 || kind == 4) && allZero(content[at+3:at+8]) {
			branches = append(branches, at)
		}
	}
	leaf, branch := it.key-it.key%block, pick(random, branches)
	return []part{
		{it.key, it.end}, {it.key, min(it.end, it.key+80)}, {max(it.key, it.end-16), it.end},
		{leaf, leaf + 80}, {branch, branch + 80},
	}, nil
}

func allZero(b []byte) bool { return len(bytes.TrimLeft(b, "\x00")) == 0 }
