// Package krb5conf reads the few settings of krb5.conf that hquorum uses, and never judges the others. It follows
// include and includedir. If a setting appears twice, the first value counts. Read is safe for concurrent use.
//
// The source of truth is MIT Kerberos' manual page krb5.conf(5).
package krb5

import (
	"cmp"
	"errors"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/jcmturner/gokrb5/v8/config"

	"github.com/hquorum/hquorum/internal/base/input"
)

// Config holds the settings, mostly in the form that gokrb5 needs.
type Config struct {
	*config.Config
	// Path names the files, for messages.
	Path string
	// Cache is default_ccache_name, with its parameters still in it.
	Cache string
	// Unread says why a file was skipped. It is nil if all were read.
	Unread error
	// primaries has primary_kdc, or its older name master_kdc, by realm.
	primaries map[string][]string
}

// ReadConfig reads a list of files, separated by colons, of which one must be readable. The default is KRB5_CONFIG, or else
// /etc/krb5.conf.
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
