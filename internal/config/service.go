package config

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/hquorum/hquorum/internal/base/input"
)

// Service names the files of a server that systemd starts, as in deploy/systemd/hquorum.service.
type Service struct {
	// File is its --config, and EnvFile its EnvironmentFile.
	File, EnvFile string
	// Dir is its data directory, unless those name another.
	Dir string
	// User is the user that it runs as.
	User string
}

// Storage returns the options that say where the service keeps its data, by name, or nil if it is not installed.
// They always include data-dir.
func (s Service) Storage() (map[string]string, error) {
	return s.options(append(declared(groupTrait, etcdGroup.Title), "jute-maxbuffer")...)
}

// CheckBeside refuses a single server that would take a port of the service with the default data directory. The
// service's clients would find another tree there, and HBase would elect a second master in it.
func (s Service) CheckBeside(o *Options) error {
	if !o.Alone() || o.GivenDataDir() || len(o.Join) > 0 {
		return nil
	}
	service, _ := s.options("listen", "listen-tls")      // a file that cannot be read proves nothing
	if !exists(s.File) || !exists(service["data-dir"]) { // it was removed, or has never started
		return nil
	}
	taken := strings.Split(cmp.Or(service["listen"], defaultListen)+","+service["listen-tls"], ",")
	for _, address := range slices.Concat(o.Listen, o.TLS.Listen) {
		_, port, _ := net.SplitHostPort(address) // Check has validated it
		if slices.ContainsFunc(taken, func(other string) bool { return strings.HasSuffix(unquote(other), ":"+port) }) {
			return fmt.Errorf("port %s belongs to the installed service, and this server would give its clients "+
				"another tree. To run the service in the foreground, stop it, and run as root `%s`. For a trial, "+
				"choose another port with --listen", port, s.foreground())
		}
	}
	return nil
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// foreground returns a command that runs the service's settings in a terminal, as the service's user.
func (s Service) foreground() string {
	return "systemd-run --quiet --pty --pipe --wait --collect -p User=" + s.User + " -p EnvironmentFile=-" + s.EnvFile +
		" hquorum serve --config " + s.File + " --log-format console"
}

// options returns data-dir, and those of the named options that the service sets, or nil if it is not installed.
func (s Service) options(names ...string) (map[string]string, error) {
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
	keys, options := map[string]string{}, map[string]string{}
	for _, v := range settings {
		keys[v.name] = v.value
	}
	for _, name := range append(names, "data-dir") {
		if value := cmp.Or(variables[input.EnvName(name)], keys[name]); value != "" {
			options[name] = value
		}
	}
	options["data-dir"] = filepath.Join("/", cmp.Or(unquote(options["data-dir"]), s.Dir)) // systemd starts it in /
	return options, nil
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
			all[strings.TrimSpace(name)] = unquote(value)
		}
	}
	return all, nil
}
