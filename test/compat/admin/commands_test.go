package admin

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// shape maps the paths of all values of a JSON document to their types. Keys that are themselves data, such as session
// ids and paths, are one.
func shape(v any, at string, into map[string]string) {
	switch v := v.(type) {
	case map[string]any:
		into[at] = "object"
		for key, value := range v {
			if regexp.MustCompile(`^(-?\d+|/.*)$`).MatchString(key) {
				key = "*"
			}
			shape(value, at+"."+key, into)
		}
	case []any:
		into[at] = "array"
		for _, e := range v {
			shape(e, at+"[]", into)
		}
	case string:
		into[at] = "string"
	case json.Number:
		into[at] = "integer"
		if strings.ContainsAny(v.String(), ".eE") {
			into[at] = "double"
		}
	default:
		into[at] = fmt.Sprintf("%T", v)
	}
}

func shapeOf(t *testing.T, text string) map[string]string {
	t.Helper()
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	var v any
	if err := decoder.Decode(&v); err != nil {
		t.Fatalf("%v:\n%s", err, text)
	}
	shapes := map[string]string{}
	shape(v, "", shapes)
	return shapes
}

// refused are the commands that would change something.
var refused = []string{"connection_stat_reset", "observer_connection_stat_reset", "restore", "set_trace_mask", "snapshot", "stat_reset"}

// lacking are the fields of ZooKeeper's that have no meaning here, by command; monitor's are those of names_test.go.
var lacking = map[string]*regexp.Regexp{
	"environment":       regexp.MustCompile(`^\.(java\..*|os\.memory\.max)$`),
	"system_properties": regexp.MustCompile(`^\.(java|sun|jdk|jna|zookeeper|org|file\.encoding|native|user\.(language|country|timezone|script|variant)|jline|slf4j|awt|log4j|std(out|err)|jetty|extendedTypes|readonly).*$`),
	"hash":              regexp.MustCompile(`^\.digests\[\].*$`), // of a tree of 128 changes; there is no such digest
}

// extra are the fields that ZooKeeper has not.
var extra = regexp.MustCompile(`^\.(go\.version|hquorum\..*|hquorum_.*|(avg|min|max|cnt|sum)_hquorum.*)$`)

// TestCommandsLikeZooKeeper asks both for every command that AdminServer lists, and compares names and types of all
// fields.
func TestCommandsLikeZooKeeper(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	oracle, ours := startZooKeeper(t, peer.ZooKeeperOptions{Admin: true}), startHquorum(t)
	busy(t, oracle.Addr())
	busy(t, ours.Addr())
	_, index := get(t, "http://"+oracle.AdminAddr()+"/commands")
	link := regexp.MustCompile(`<a href="/commands/([a-z_]+)">([a-z_]+)</a>`)
	var commands, listed []string
	for _, m := range link.FindAllStringSubmatch(index, -1) {
		commands = append(commands, m[1])
	}
	if len(commands) < 28 {
		t.Fatalf("AdminServer lists %q", commands)
	}
	_, index = get(t, "http://"+ours.AdminAddr()+"/commands")
	for _, m := range link.FindAllStringSubmatch(index, -1) {
		listed = append(listed, m[1])
	}
	if want := slices.DeleteFunc(slices.Clone(commands), func(c string) bool { return slices.Contains(refused, c) }); !slices.Equal(listed, want) {
		t.Errorf("our index lists\n%q, want\n%q", listed, want)
	}
	for _, command := range commands {
		if slices.Contains(refused, command) {
			status, text := get(t, "http://"+ours.AdminAddr()+"/commands/"+command)
			if status != http.StatusForbidden || shapeOf(t, text)[".error"] != "string" {
				t.Errorf("%s: %d %s", command, status, text)
			}
			continue
		}
		wantStatus, theirs := get(t, "http://"+oracle.AdminAddr()+"/commands/"+command)
		status, answer := get(t, "http://"+ours.AdminAddr()+"/commands/"+command)
		if status != wantStatus {
			t.Errorf("%s: %d, want %d", command, status, wantStatus)
		}
		compare(t, command, shapeOf(t, answer), shapeOf(t, theirs))
	}
	_, theirs := get(t, "http://"+oracle.AdminAddr()+"/commands/none")
	if status, answer := get(t, "http://"+ours.AdminAddr()+"/commands/none"); status != http.StatusNotFound || answer != theirs {
		t.Errorf("an unknown command: %d\n%s\nwant\n%s", status, answer, theirs)
	}
}

func compare(t *testing.T, command string, ours, theirs map[string]string) {
	t.Helper()
	for _, field := range slices.Sorted(maps.Keys(theirs)) {
		want, got := theirs[field], ours[field]
		switch {
		case got == want:
		case got == "" && lacking[command] != nil && lacking[command].MatchString(field):
		case got == "" && command == "monitor" && explained(strings.TrimPrefix(field, ".")):
		default:
			t.Errorf("%s%s is %q, want %q", command, field, got, want)
		}
	}
	for _, field := range slices.Sorted(maps.Keys(ours)) {
		if _, known := theirs[field]; !known && !extra.MatchString(field) {
			t.Errorf("%s%s is not in ZooKeeper's answer", command, field)
		}
	}
}

// explained reports whether monitor's field is of a metric that has no meaning here. By default ZooKeeper writes
// avg_, min_ and so on before a summary's name.
func explained(field string) bool {
	for _, prefix := range []string{"", "avg_", "min_", "max_", "cnt_", "sum_", "p50_", "p95_", "p99_", "p999_"} {
		if name, ok := strings.CutPrefix(field, prefix); ok {
			if _, is := meaningless[name]; is || outside[name] != "" || strings.HasSuffix(name, "_per_namespace") {
				return true
			}
		}
	}
	return false
}
