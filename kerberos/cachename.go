package kerberos

import (
	"cmp"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
)

// javaCache returns the credentials cache that Java uses, whatever krb5.conf says.
func javaCache() string { return "/tmp/krb5cc_" + strconv.Itoa(os.Getuid()) }

// defaultCache expands configured, a value of default_ccache_name, to the name of a cache. It returns fallback instead
// if configured is empty, or if only the fallback's file exists.
func defaultCache(configured, fallback string) string {
	uid, login := strconv.Itoa(os.Getuid()), os.Getenv("USER")
	if u, err := user.Current(); err == nil {
		login = u.Username
	}
	name := strings.NewReplacer("%{uid}", uid, "%{USERID}", uid, "%{euid}", strconv.Itoa(os.Geteuid()),
		"%{username}", login, "%{TEMP}", os.TempDir(), "%{null}", "").Replace(configured)
	for _, candidate := range []string{name, fallback} {
		path, _ := cacheFile(candidate) // "" does not exist
		if _, err := os.Stat(path); err == nil {
			return candidate
		}
	}
	return cmp.Or(name, fallback)
}

// cacheFile returns the file that holds the cache with that name.
func cacheFile(name string) (string, error) {
	switch kind, rest, found := strings.Cut(name, ":"); {
	case !found || strings.Contains(kind, "/"):
		return name, nil
	case kind == "FILE":
		return rest, nil
	case kind == "DIR" && strings.HasPrefix(rest, ":"):
		return rest[1:], nil
	case kind == "DIR":
		primary, _ := os.ReadFile(filepath.Join(rest, "primary")) // the file is optional
		return filepath.Join(rest, cmp.Or(strings.TrimSpace(string(primary)), "tkt")), nil
	}
	return "", fmt.Errorf("%w: the credentials cache %s is not a file: run kinit -c FILE:%s && "+
		"export KRB5CCNAME=FILE:%[3]s", ErrNoCredentials, name, javaCache())
}
