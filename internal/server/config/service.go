package config

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/hquorum/hquorum/internal/base/input"
)

// Service names the files of a server that systemd starts, as in deploy/systemd/hquorum.service.
type Service struct {
	// File is its --config, and EnvFile its EnvironmentFile.
	File, EnvFile string
	// Dir is its data directory, unless those name another.
	Dir string
}

// Storage returns the options that say where the service keeps its data, by name, or nil if it is not installed.
// They always include data-dir.
func (s Service) Storage() (map[string]string, error) {
	var settings []setting
	if _, err := os.Stat(s.File); !errors.Is(err, fs.ErrNotExist) {
		if settings, err = readYAML(s.File); err != nil {
			return nil, err
		}
	} else if _, err := os.Stat(s.Dir); errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	variables, err := s.variables()
	if err != nil {
		return nil, err
	}
	keys, storage := map[string]string{}, map[string]string{}
	for _, v := range settings {
		keys[v.name] = v.value
	}
	for _, name := range append(declared(groupTrait, etcdGroup.Title), "data-dir", "jute-maxbuffer") {
		if value := cmp.Or(variables[input.EnvName(name)], keys[name]); value != "" {
			storage[name] = value
		}
	}
	storage["data-dir"] = filepath.Join("/", cmp.Or(bare(storage["data-dir"]), s.Dir)) // systemd starts it in /
	return storage, nil
}

// variables returns the assignments in EnvFile, or none if it is missing or this user may not read it.
func (s Service) variables() (map[string]string, error) {
	text, err := input.ReadFile(s.EnvFile)
	if err != nil && !errors.Is(err, fs.ErrNotExist) && !errors.Is(err, fs.ErrPermission) {
		return nil, err
	}
	all := map[string]string{}
	for line := range strings.Lines(string(text)) {
		if name, value, found := strings.Cut(line, "="); found { // a comment keeps its # in the name
			all[strings.TrimSpace(name)] = bare(value)
		}
	}
	return all, nil
}
