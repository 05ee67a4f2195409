package krb5

import (
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/base/input"
)

// relation is a line "key = value". group is its section, followed by its subsections, such as "realms/EXAMPLE.ORG".
type relation struct{ group, key, value string }

// profile holds the relations of some files, in the order in which they were read.
type profile struct {
	relations []relation
	files     []string
	unread    error // why the last included file or directory was skipped
}

var (
	directive = regexp.MustCompile(`^(include|includedir)\s+([^=\s].*)$`)
	// includedName matches the files that includedir reads.
	includedName = regexp.MustCompile(`^([\w-]+|[^.].*\.conf)$`)
)

// read adds a file, unless it was read before. It skips the lines that it does not understand.
func (p *profile) read(path string) error {
	if slices.Contains(p.files, path) {
		return nil
	}
	text, err := input.ReadFile(path)
	if err != nil {
		return err
	}
	p.files = append(p.files, path)
	group, lastKey := []string{""}, ""
	for line := range strings.Lines(string(text)) {
		line = strings.TrimSpace(line[:strings.IndexAny(line+"#", "#;")])
		key, value, isRelation := strings.Cut(line, "=")
		key, value = strings.Trim(key, " \t*"), strings.Trim(value, " \t\"'*")
		switch included := directive.FindStringSubmatch(line); {
		case included != nil:
			p.include(included[2], included[1] == "includedir")
		case strings.HasPrefix(line, "["):
			group = []string{strings.ToLower(strings.Trim(line, "[]* \t"))}
		case strings.HasPrefix(line, "}"):
			group = group[:max(len(group)-1, 1)]
		case line == "{":
			group = append(group, lastKey)
		case value == "{":
			group = append(group, key)
		case isRelation:
			lastKey = key
			p.relations = append(p.relations, relation{strings.Join(group, "/"), strings.ToLower(key), value})
		}
	}
	return nil
}

// include reads a file or a directory. What it cannot read may hold nothing that matters, so that is no error,
// unless its encoding is wrong.
func (p *profile) include(path string, isDir bool) {
	var entries []os.DirEntry
	var err error
	if isDir {
		entries, err = os.ReadDir(path)
	} else {
		err = p.read(path)
	}
	if err != nil && !errors.Is(p.unread, input.ErrBinary) {
		p.unread = err
	}
	for _, e := range entries {
		if includedName.MatchString(e.Name()) && !e.IsDir() {
			p.include(filepath.Join(path, e.Name()), false)
		}
	}
}

// libDefault returns the first value of a key in [libdefaults], or "".
func (p *profile) libDefault(key string) string {
	for _, r := range p.relations {
		if r.group == "libdefaults" && r.key == key {
			return r.value
		}
	}
	return ""
}
