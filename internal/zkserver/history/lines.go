package history

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/internal/base/disk"
)

// This file reads and writes the text files next to the logs, which have one entry per line.

const (
	// maxLineBytes limits the length of a line. It is large because paths may be long.
	maxLineBytes = 16 << 20
	// blockBytes is the unit in which readPeriod reads or skips a file. It holds about a day of load.
	blockBytes = 32 << 10
	// probeBytes is how much is read to find the start of a line, and its time.
	probeBytes = 1 << 10
)

// readLines calls each for the lines of a text file next to the logs. A missing file counts as empty. After a
// power failure the last line may be incomplete.
func readLines(dir, name string, each func(line string)) error {
	return readPeriod(dir, name, nil, time.Time{}, time.Time{}, each)
}

// lineTimeFunc returns the time of a line from its first bytes, or the zero time.
type lineTimeFunc func(line []byte) time.Time

// readPeriod is readLines for a file whose lines are in chronological order, unless the clock has jumped. It skips
// most of those that are not between since and until, but not the last one before since. A zero until is no limit.
func readPeriod(dir, name string, timeOf lineTimeFunc, since, until time.Time, each func(line string)) error {
	in, err := os.Open(filepath.Join(dir, name))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	defer in.Close()
	starts := blockStarts(in, timeOf)
	for i, from := range starts[:len(starts)-1] {
		to := starts[i+1]
		ordered := !from.at.IsZero() && !to.at.Before(from.at)
		if ordered && (to.at.Before(since) || !until.IsZero() && from.at.After(until)) {
			continue
		}
		lines := bufio.NewScanner(io.NewSectionReader(in, from.offset, to.offset-from.offset))
		lines.Buffer(nil, maxLineBytes)
		for lines.Scan() {
			each(lines.Text())
		}
		if err := lines.Err(); err != nil {
			return err
		}
	}
	return nil
}

// lineStart is where a line begins, and its time if that is known.
type lineStart struct {
	offset int64
	at     time.Time
}

// blockStarts returns the first line of each block, and then a position beyond the file's end.
func blockStarts(in io.ReaderAt, timeOf lineTimeFunc) []lineStart {
	starts, probe := []lineStart{{}}, make([]byte, probeBytes)
	for offset := int64(0); timeOf != nil; offset += blockBytes {
		n, _ := in.ReadAt(probe, offset) // reading the lines reports errors
		if n == 0 {
			break
		}
		switch rest, line, found := bytes.Cut(probe[:n], []byte("\n")); {
		case offset == 0:
			starts[0].at = timeOf(probe[:n])
		case found:
			starts = append(starts, lineStart{offset + int64(len(rest)) + 1, timeOf(line)})
		}
	}
	return append(starts, lineStart{offset: 1 << 62})
}

// leadingNumber returns the number with which text begins, if end follows it.
func leadingNumber(text []byte, end string) (number int64, ok bool) {
	digits, _, found := bytes.Cut(text, []byte(end))
	number, err := strconv.ParseInt(string(digits), 10, 64)
	return number, found && err == nil
}

// writeLines appends text to a text file next to the logs if how is os.O_APPEND, and replaces the file if how is
// os.O_TRUNC. If the disk is full, a replacement leaves the old content intact.
func writeLines(dir, name string, how int, text []byte) error {
	file := filepath.Join(dir, name)
	if how == os.O_TRUNC {
		return disk.Replace(file, text)
	}
	out, err := os.OpenFile(file, os.O_CREATE|os.O_WRONLY|how, 0o600)
	if err != nil {
		return err
	}
	_, err = out.Write(text)
	return errors.Join(err, out.Close())
}

// keepLines replaces a text file next to the logs with as many of the last lines of text as fit into size bytes.
func keepLines(dir, name string, text []byte, size int64) error {
	if over := int64(len(text)) - size; over > 0 {
		_, text, _ = bytes.Cut(text[over-1:], []byte("\n"))
	}
	if old, _ := os.ReadFile(filepath.Join(dir, name)); bytes.Equal(old, text) { // a missing file counts as empty
		return nil
	}
	return writeLines(dir, name, os.O_TRUNC, text)
}

// sizeOf returns the size of a text file next to the logs, or 0.
func sizeOf(dir, name string) int64 {
	info, err := os.Stat(filepath.Join(dir, name))
	if err != nil {
		return 0
	}
	return info.Size()
}
