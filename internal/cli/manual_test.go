package cli

import (
	"encoding/json"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/monitor/doctor"
	"github.com/hquorum/hquorum/internal/testkit/reference"
)

// ruleFamilies has the heading for each first letter of the rules' IDs.
var ruleFamilies = map[byte]string{
	'M': "Masters", 'R': "Region servers", 'A': "Regions and procedures", 'C': "Calls to servers",
	'T': "The cluster and its tables", 'D': "Draining", 'S': "WAL splits and snapshots", 'P': "Replication",
	'B': "Limits", 'L': "Locks and switches", 'Z': "Clients and access", 'Q': "The quorum",
}

func TestManualListsRules(t *testing.T) {
	var index, body strings.Builder
	var current string
	for _, r := range doctor.AllRules() {
		family := ruleFamilies[r.ID[0]]
		if family == "" || r.When == "" {
			t.Errorf("%s: got the family %q and When %q; want both", r.ID, family, r.When)
		}
		if family != current {
			current = family
			fmt.Fprintf(&index, "- %c: %s\n", r.ID[0], reference.Link(family))
			fmt.Fprintf(&body, "\n## %s\n", family)
		}
		fmt.Fprintf(&body, "\n### %s %s\n\n", r.ID, r.Name)
		severity := string(r.Severity)
		if doctor.CanCauseOutage(r.ID) {
			severity += "; can cause an outage"
		}
		for _, item := range []string{
			"**Severity:** " + severity,
			"**When:** " + reference.Markdown(r.When),
			"**Meaning:** " + reference.Markdown(r.Explanation),
			"**What to do:** " + reference.Markdown(strings.ReplaceAll(r.Advice, "$PARENT", "/hbase")),
		} {
			body.WriteString(reference.Item(item))
		}
	}
	reference.Check(t, "../../docs/rules.md", "rules", index.String()+body.String(), *update)
}

// routeTopics has the heading for each tag of the OpenAPI description, in the order of the page.
var routeTopics = [][2]string{
	{"quorum", "The quorum and its clients"}, {"cluster", "HBase clusters"}, {"lookups", "Look-ups in HBase"},
	{"events", "Events and incidents"}, {"znodes", "Znodes"},
}

// apiRoute is the part of an OpenAPI operation that the manual shows.
type apiRoute struct {
	Summary    string
	Tags       []string
	Parameters []struct {
		Name, In, Description string
		Required              bool
		Schema                struct {
			Enum             []string
			Default, Maximum json.RawMessage
		}
	}
}

// item returns the route's list item, with its query parameters below it.
func (r apiRoute) item(path string) string {
	text := reference.Item("**`" + path + "`**: " + reference.Sentence(r.Summary))
	for _, p := range r.Parameters {
		if p.In == "path" {
			continue
		}
		words := "`" + p.Name + "`: " + reference.Sentence(p.Description)
		if p.In == "header" {
			words = "The header " + words
		}
		if p.Required {
			words += " Required."
		}
		if len(p.Schema.Enum) > 0 {
			words += " Values: `" + strings.Join(p.Schema.Enum, "`, `") + "`."
		}
		if p.Schema.Default != nil {
			words += " Default: `" + strings.Trim(string(p.Schema.Default), `"`) + "`."
		}
		if p.Schema.Maximum != nil {
			words += " Maximum: `" + string(p.Schema.Maximum) + "`."
		}
		text += reference.Wrap("  - ", words)
	}
	return text
}

func TestManualListsRoutes(t *testing.T) {
	url, _ := serve(t, small())
	response, err := http.Get(url + "/v1/openapi.json")
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	var description struct {
		Paths map[string]struct{ Get apiRoute }
	}
	if err := json.NewDecoder(response.Body).Decode(&description); err != nil {
		t.Fatal(err)
	}
	var text strings.Builder
	for _, topic := range routeTopics {
		fmt.Fprintf(&text, "\n### %s\n\n", topic[1])
		for _, path := range slices.Sorted(maps.Keys(description.Paths)) {
			if route := description.Paths[path].Get; slices.Contains(route.Tags, topic[0]) {
				text.WriteString(route.item(path))
				delete(description.Paths, path)
			}
		}
	}
	for path := range description.Paths {
		t.Errorf("%s belongs to no topic; want its tag in routeTopics", path)
	}
	reference.Check(t, "../../docs/http.md", "routes", text.String(), *update)
}
