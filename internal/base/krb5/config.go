package krb5

import (
	"cmp"
	"errors"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/config"

	"github.com/hquorum/hquorum/internal/base/input"
)

// This file reads the few settings of krb5.conf that hquorum uses, and never validates the others. It follows include
// and includedir. If a setting appears twice, the first value counts. ReadConfig is safe for concurrent use.
//
// The source of truth is MIT Kerberos' manual page krb5.conf(5).

// Config holds the settings, mostly in the form that gokrb5 needs.
type Config struct {
	*config.Config
	// Path names the files, for messages.
	Path string
	// Cache is default_ccache_name, with its parameters still in it.
	Cache string
	// Unread is why a file was skipped. It is nil if all were read.
	Unread error
	// primaries has primary_kdc, or its older name master_kdc, by realm.
	primaries map[string][]string
}

// ReadConfig reads a list of files, separated by colons, of which one must be readable. The default is KRB5_CONFIG, or
// else /etc/krb5.conf.
func ReadConfig(paths string) (*Config, error) {
	paths = cmp.Or(paths, os.Getenv("KRB5_CONFIG"), "/etc/krb5.conf")
	var p profile
	for _, path := range filepath.SplitList(paths) {
		p.include(path, false)
	}
	if len(p.files) == 0 || errors.Is(p.unread, input.ErrBinary) {
		return nil, p.unread
	}
	c := &Config{Config: p.durations(), Path: paths, Cache: p.libDefault("default_ccache_name"), Unread: p.unread}
	c.primaries = map[string][]string{}
	c.LibDefaults.DefaultRealm = p.libDefault("default_realm")
	lookup := strings.ToLower(cmp.Or(p.libDefault("dns_lookup_kdc"), p.libDefault("dns_fallback")))
	c.LibDefaults.DNSLookupKDC = !slices.Contains([]string{"false", "f", "no", "n", "nil", "off", "0"}, lookup)
	for _, r := range p.relations {
		switch realm, inRealm := strings.CutPrefix(r.group, "realms/"); {
		case r.group == "domain_realm":
			c.DomainRealm[r.key] = cmp.Or(c.DomainRealm[r.key], r.value)
		case inRealm && r.key == "kdc":
			c.addKDCs(realm, r.value)
		case inRealm && (r.key == "primary_kdc" || r.key == "master_kdc"):
			c.primaries[realm] = append(c.primaries[realm], kdcAddresses(r.value)...)
		}
	}
	return c, nil
}

// KDCs returns a realm's KDCs in the order of the file, or else in that of the DNS.
func (c *Config) KDCs(realm string) ([]string, error) {
	kdcs := c.listed(realm)
	if len(kdcs) > 0 {
		return kdcs, nil
	}
	count, found, err := c.GetKDCs(realm, true)
	for i := range count {
		kdcs = append(kdcs, found[i+1])
	}
	return kdcs, err
}

// Primary returns the KDC that gets new keys first: primary_kdc, or else the first in the file, or else "".
func (c *Config) Primary(realm string) string {
	return cmp.Or(slices.Concat(c.primaries[realm], c.listed(realm))...)
}

func (c *Config) listed(realm string) []string {
	for _, r := range c.Realms {
		if r.Realm == realm {
			return slices.Clone(r.KDC)
		}
	}
	return nil
}

// durations returns gokrb5's defaults, with those of the profile's durations that it can parse.
func (p *profile) durations() *config.Config {
	conf, text := config.New(), "[libdefaults]\n"
	for _, key := range []string{"clockskew", "ticket_lifetime"} {
		longer := text + key + " = " + p.libDefault(key) + "\n"
		if parsed, err := config.NewFromString(longer); err == nil {
			conf, text = parsed, longer
		}
	}
	return conf
}

// addKDCs adds the addresses in a line "kdc = …" to a realm.
func (c *Config) addKDCs(realm, addresses string) {
	i := slices.IndexFunc(c.Realms, func(r config.Realm) bool { return r.Realm == realm })
	if i < 0 {
		i, c.Realms = len(c.Realms), append(c.Realms, config.Realm{Realm: realm})
	}
	c.Realms[i].KDC = append(c.Realms[i].KDC, kdcAddresses(addresses)...)
}

// kdcAddresses returns the addresses in a value, each with a port. It leaves out those of HTTPS proxies.
func kdcAddresses(value string) (all []string) {
	for address := range strings.FieldsSeq(value) {
		if strings.Contains(address, "://") {
			continue
		}
		if _, _, err := net.SplitHostPort(address); err != nil {
			address = net.JoinHostPort(strings.Trim(address, "[]"), "88")
		}
		all = append(all, address)
	}
	return all
}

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
