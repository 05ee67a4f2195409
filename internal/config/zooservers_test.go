package config

import (
	"slices"
	"strings"
	"testing"
)

func TestServersThatBecomeMembersAreNotCalledIgnored(t *testing.T) {
	const zoo = "clientPort=2181\ninitLimit=5\nserver.1=a:2888:3888\nserver.2=b:2888:3888\nserver.3=c:2888:3888\n"
	_, warnings, err := fill(t, []string{"--secret-file", "secret"}, nil, "", zoo)
	const want = "ignored: initLimit"
	if err != nil || !slices.ContainsFunc(warnings, func(w string) bool { return strings.HasSuffix(w, want) }) {
		t.Errorf("Fill warns %q, %v; want a warning that ends with %q", warnings, err, want)
	}
}
