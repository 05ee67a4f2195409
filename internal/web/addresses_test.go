package web

import (
	"encoding/json"
	"math/rand/v2"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
)

// pageParameters are those that the dashboard reads.
var pageParameters = strings.Fields("all at cluster from last name only path q role row since span state to topic zone")

// TestOddAddresses gives long and malformed values to each parameter of each route and page.
func TestOddAddresses(t *testing.T) {
	recorded, err := sourcetest.Recording("../../../hbasemodel/payload/testdata/2.6.4.txt")
	if err != nil {
		t.Fatal(err)
	}
	deep := strings.Repeat("/d", 300)
	odd := []string{
		strings.Repeat("/a", 4000), "/" + strings.Repeat("n", 7000) + strings.Repeat("/a", 500), deep,
		"/a//b/c/", "/hbase/../\x00\xff", "-99999999999999999999",
	}
	if testing.Short() { // the race detector makes the long ones slow, and they take the same locks
		odd = odd[3:]
	}
	synctest.Test(t, func(t *testing.T) {
		h := &randomHistory{t: t, Rand: rand.New(rand.NewPCG(1, 0))}
		v := h.start()
		for _, z := range recorded {
			h.write(h.creations(z.Path, z.Data, z.Stat.EphemeralOwner != 0)...)
		}
		h.write(h.creations(deep, nil, false)...)
		time.Sleep(time.Minute)
		then := "&at=" + url.QueryEscape(replay.Point{Time: time.Now().Add(-time.Second)}.String())
		for route, names := range h.parameters(v) {
			for _, value := range odd {
				check := func(target string) {
					if w := v.get(target); w.Code == http.StatusInternalServerError || w.Body.Len() > 512<<10 {
						t.Errorf("GET %.80s = %d and %d bytes, %.200s; want a small answer, and not 500",
							target, w.Code, w.Body.Len(), w.Body)
					}
				}
				check(strings.TrimSuffix(route, "/") + "/" + url.PathEscape(value))
				check(strings.Replace(route, "hbase", url.PathEscape(value), 1))
				for _, name := range names {
					check(route + "?" + name + "=" + url.QueryEscape(value))
				}
				check(route + "?path=" + url.QueryEscape(value) + then)
			}
		}
		if body := v.get("/znodes?path=" + deep).Body.String(); !strings.Contains(body, `aria-selected="true"`) {
			t.Errorf("got %.200s; want a tree in which the deep znode is selected", body)
		}
		for _, c := range h.clients {
			c.Close()
		}
		time.Sleep(time.Minute) // the clients' goroutines end
	})
}

var parameterName = regexp.MustCompile(`"in":"query","name":"(\w+)"`)

// parameters returns the names of the query's parameters, by target.
func (h *randomHistory) parameters(v visitor) map[string][]string {
	var api struct{ Paths map[string]json.RawMessage }
	if err := json.Unmarshal(v.get("/v1/openapi.json").Body.Bytes(), &api); err != nil {
		h.t.Fatal(err)
	}
	all := map[string][]string{}
	for _, target := range h.targets(v) {
		if !strings.HasPrefix(target, "/v1/") {
			all[target] = pageParameters
		}
	}
	for route, description := range api.Paths {
		if strings.HasSuffix(route, "/stream") {
			continue
		}
		var names []string
		for _, match := range parameterName.FindAllSubmatch(description, -1) {
			names = append(names, string(match[1]))
		}
		all[parameter.ReplaceAllString(route, "hbase")] = names
	}
	if !slices.Contains(all["/v1/history"], "limit") {
		h.t.Fatalf("found the parameters %q of /v1/history; want limit among them", all["/v1/history"])
	}
	return all
}
