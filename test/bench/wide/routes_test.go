package wide

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"maps"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/test/harness/peer"
)

// unlinkedRoutes are the URLs that appear neither in the OpenAPI description nor as a link on a page.
var unlinkedRoutes = []string{
	"/healthz", "/readyz", "/metrics", "/live", "/data", "/?at=THEN", "/v1/watchers?limit=10",
}

// routePattern matches source code that registers an HTTP handler for a fixed path.
var routePattern = regexp.MustCompile(`\.Handle(?:Func)?\("(?:GET )?(/[^"]*)"`)

func TestEveryRouteIsCalled(t *testing.T) {
	called := append([]string{"/", "/v1/", "/assets/{name}", "/commands", "/commands/"}, unlinkedRoutes...)
	for _, dir := range []string{"api", "internal/web/dashboard", "internal/server", "internal/web",
		"internal/zkserver/admin"} {
		files, err := filepath.Glob(filepath.Join("../../..", dir, "*.go"))
		if err != nil || len(files) == 0 {
			t.Fatalf("the files of %s = %q, %v; want some", dir, files, err)
		}
		for _, file := range slices.DeleteFunc(files, func(f string) bool { return strings.HasSuffix(f, "_test.go") }) {
			source, err := os.ReadFile(file)
			peer.Need(t, err)
			for _, found := range routePattern.FindAllStringSubmatch(string(source), -1) {
				if path := found[1]; !slices.Contains(called, path) && !strings.HasPrefix(path, "/debug/pprof/") {
					t.Errorf("the benchmark does not call %s of %s; want it in unlinked", path, file)
				}
			}
		}
	}
}

// parameters holds a value for each parameter that a route requires.
var parameters = map[string]string{"cluster": "hbase", "table": table, "path": "/hbase/master", "from": "THEN"}

// routes returns a URL for each route in the OpenAPI description.
func (q *quorum) routes(b *testing.B) (all []string) {
	var description struct {
		Paths map[string]struct {
			Get struct {
				Parameters []struct {
					Name, In string
					Required bool
				}
			}
		}
	}
	body, err := q.get("/v1/openapi.json")
	peer.Need(b, err)
	peer.Need(b, json.Unmarshal(body, &description))
	for _, path := range slices.Sorted(maps.Keys(description.Paths)) {
		address, separator := path, "?"
		for _, p := range description.Paths[path].Get.Parameters {
			if p.In == "path" {
				address = strings.Replace(address, "{"+p.Name+"}", parameters[p.Name], 1)
			} else if p.Required {
				address, separator = address+separator+p.Name+"="+parameters[p.Name], "&"
			}
		}
		all = append(all, address)
	}
	return all
}

var links = regexp.MustCompile(`(?:href|src)="([^"#]+)`)

// pages follows the links of the dashboard and of AdminServer's index, and returns one address for each path.
func (q *quorum) pages(b *testing.B) []string {
	all, seen := []string{"/", "/commands"}, map[string]bool{"/": true, "/commands": true}
	for i := 0; i < len(all); i++ {
		if strings.HasPrefix(all[i], "/assets/") || all[i] == "/incident" { // its work would count against other calls
			continue
		}
		body, err := q.get(all[i])
		if err != nil {
			b.Errorf("GET %s: %v", all[i], err)
		}
		for _, found := range links.FindAllSubmatch(body, -1) {
			to, err := (&url.URL{Path: "/"}).Parse(html.UnescapeString(string(found[1])))
			if err == nil && to.Scheme == "" && !seen[to.Path] && !strings.HasPrefix(to.Path, "/v1/") {
				all, seen[to.Path] = append(all, strings.Split(to.RequestURI(), "?v=")[0]), true
			}
		}
	}
	return all
}

// get returns the body of a response, or the first byte of an event stream.
func (q *quorum) get(address string) ([]byte, error) {
	address = strings.Replace(address, "THEN", q.pastTime(), 1)
	response, err := (&http.Client{Timeout: timeout}).Get("http://" + q.AdminAddr() + address)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var from io.Reader = response.Body
	if strings.HasPrefix(response.Header.Get("Content-Type"), "text/event-stream") {
		from = io.LimitReader(from, 1)
	}
	body, err := io.ReadAll(from)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("%s: %.300s", response.Status, body)
	}
	return body, err
}
