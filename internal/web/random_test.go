package web

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"net/http"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbaserpc"
	"github.com/hquorum/hquorum/internal/hbase/shimsource"
	"github.com/hquorum/hquorum/internal/hbase/znodepaths"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/monitor/replay"
	"github.com/hquorum/hquorum/internal/storage/memstore"
	"github.com/hquorum/hquorum/internal/testkit/sourcetest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver"
	"github.com/hquorum/hquorum/shim/znode"
)

// TestRandomHistoriesCauseNoPanic changes the znodes of real HBases at random, and asks for every page and every route
// of the API, of the present and of the past. The doctor runs all the while. A panic ends the test, even if it is
// recovered.
func TestRandomHistoriesCauseNoPanic(t *testing.T) {
	suite.In(t, suite.Quick, suite.LongRace, suite.Seeds)
	files, _ := filepath.Glob("../../hbasemodel/payload/testdata/[0-9]*.txt")
	first, seeds := suite.Seed(), suite.Size[uint64](1, 200)
	for seed := first; seed < first+seeds; seed++ {
		recorded, err := sourcetest.Recording(files[seed%uint64(len(files))])
		if err != nil {
			t.Fatal(err)
		}
		// Unlike t.Log, this also appears after a panic in another goroutine.
		fmt.Printf("TEST_SEED=%d go test ./internal/web -short -run %s\n", seed, t.Name())
		synctest.Test(t, func(t *testing.T) {
			h := &randomHistory{t: t, Rand: rand.New(rand.NewPCG(seed, 0)), recorded: recorded}
			h.play()
		})
	}
}

type randomHistory struct {
	*rand.Rand
	t        *testing.T
	recorded []hbasemodel.Znode
	server   *zkserver.Server
	clients  [3]*zk.Conn
}

func pick[T any](h *randomHistory, from ...T) T { return from[h.IntN(len(from))] }

func (h *randomHistory) play() {
	v, began := h.start(), time.Now()
	for _, z := range h.recorded {
		h.write(h.creations(z.Path, z.Data, z.Stat.EphemeralOwner != 0)...)
	}
	for range 2 {
		for range 100 {
			h.step()
			time.Sleep(pick(h, 0, 0, time.Millisecond, time.Second, 10*time.Second))
			synctest.Wait()
		}
		from := began.Add(time.Duration(h.Int64N(int64(time.Since(began)))))
		h.visitAll(v, from, "")
		h.visitAll(v, from, replay.Point{Time: from.Add(time.Since(from) / 2)}.String())
	}
	for _, c := range h.clients {
		c.Close()
	}
	time.Sleep(time.Minute) // the clients' goroutines end
}

func (h *randomHistory) start() visitor {
	t, dir := h.t, h.t.TempDir()
	noted := func(p znode.Path) bool { return znodepaths.IsServerZnode(string(p), nil) }
	var err error
	h.server, err = zkserver.New(t.Context(), zkserver.Config{
		History: zkserver.History{Dir: dir}, Noted: noted,
	}, memstore.New())
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { h.server.Close() })
	for i := range h.clients {
		h.clients[i] = sourcetest.Connect(t, h.server.Dial)
	}
	source, _ := shimsource.New(h.server) // only roots can be invalid
	seen := monitor.New(monitor.Options{Quorum: source})
	go func() { _ = seen.Run(t.Context()) }()
	files := replay.Options{Dir: dir, Kind: "hquorum"}
	site := New(t.Context(), Options{Monitor: seen, Past: files, HBase: offline})
	t.Cleanup(site.Close)
	return visitor{site}
}

// offline keeps the lookups from calling the servers that the znodes name.
var offline = hbaserpc.Options{Dial: func(context.Context, string, string) (net.Conn, error) {
	return nil, errors.New("no network")
}}

func (h *randomHistory) step() {
	z := pick(h, h.recorded...)
	at := z.Path
	if h.IntN(4) == 0 {
		name := pick(h, "a,1,1", "a,1,9223372036854775807", ",,", "1-a,1,1-", "%", "<ü>", "lock", "hbaseid", "rs",
			path.Base(pick(h, h.recorded...).Path))
		at = path.Join(pick(h, at, path.Dir(at)), name)
	}
	create := h.creations(at, h.payload(z), (z.Stat.EphemeralOwner != 0) != (h.IntN(8) == 0))
	set := &zk.SetDataRequest{Path: at, Data: h.payload(z), Version: -1}
	switch n := h.IntN(100); {
	case n < 60:
		h.write(append(create, set)...)
	case n < 75: // as in a claim of a replication queue
		h.write(append(create, set, &zk.DeleteRequest{Path: at, Version: -1})...)
	case n < 82:
		h.write(append(h.deletions(at), &zk.CreateRequest{Path: at, Data: set.Data, Acl: zk.WorldACL(zk.PermAll)})...)
	case n < 92:
		h.write(h.deletions(at)...)
	case n < 93:
		h.write(h.deletions(path.Dir(at))...)
	case n < 96:
		_, _ = h.clients[0].SetACL(at, zk.WorldACL(zk.PermAll&^zk.PermRead), -1) // it may not exist
	default:
		i := h.IntN(len(h.clients))
		h.clients[i].Close()
		h.clients[i] = sourcetest.Connect(h.t, h.server.Dial)
	}
}

// payload returns the data of z, or something odd.
func (h *randomHistory) payload(z hbasemodel.Znode) []byte {
	changed := slices.Clone(z.Data)
	if len(changed) > 0 {
		changed[len(changed)-1-h.IntN(len(changed)/2+1)] = byte(h.Uint32())
	}
	cut := z.Data[:h.IntN(len(z.Data)+1)]
	return pick(h, z.Data, z.Data, z.Data, changed, changed, cut, nil, []byte("PBUF"), pick(h, h.recorded...).Data)
}

// creations returns the requests that create what is missing of a path.
func (h *randomHistory) creations(at string, data []byte, ephemeral bool) []any {
	if _, _, exists := h.server.Read(znode.Path(at)); exists {
		return nil
	}
	create := &zk.CreateRequest{Path: at, Data: data, Acl: zk.WorldACL(zk.PermAll)}
	if ephemeral {
		create.Flags = zk.FlagEphemeral
	}
	return append(h.creations(path.Dir(at), nil, false), create)
}

// deletions returns the requests that delete a subtree.
func (h *randomHistory) deletions(at string) (all []any) {
	_, children, _ := h.server.Read(znode.Path(at))
	for _, name := range children {
		all = append(all, h.deletions(path.Join(at, name))...)
	}
	return append(all, &zk.DeleteRequest{Path: at, Version: -1})
}

func (h *randomHistory) write(multi ...any) {
	_, _ = pick(h, h.clients[:]...).Multi(multi...) // some are impossible, such as a child of an ephemeral znode
}

var (
	parameter = regexp.MustCompile(`\{\w+\}`)
	pageLink  = regexp.MustCompile(`href="(?:\./)?([a-z]+)[?"]`)
)

// targets returns the routes of the API that are no streams, and the pages to which the dashboard links.
func (h *randomHistory) targets(v visitor) []string {
	var api struct{ Paths map[string]any }
	if err := json.Unmarshal(v.get("/v1/openapi.json").Body.Bytes(), &api); err != nil {
		h.t.Fatal(err)
	}
	all := map[string]bool{"/": true, "/table": true}
	for route := range api.Paths {
		all[parameter.ReplaceAllString(route, "hbase")] = true
	}
	maps.DeleteFunc(all, func(route string, _ bool) bool { return strings.HasSuffix(route, "/stream") })
	for _, link := range pageLink.FindAllStringSubmatch(v.get("/").Body.String(), -1) {
		all["/"+link[1]] = true
	}
	if !all["/v1/diff"] || !all["/incident"] {
		h.t.Fatalf("found the targets %v; want /v1/diff and /incident among them", all)
	}
	return slices.Sorted(maps.Keys(all))
}

func (h *randomHistory) visitAll(v visitor, from time.Time, at string) {
	queries := map[string]string{
		"/v1/diff":    "from=" + url.QueryEscape(from.Format(time.RFC3339Nano)),
		"/v1/history": "path=/hbase&below=true",
		"/v1/znode":   "path=" + url.QueryEscape(pick(h, h.recorded...).Path),
		"/znodes":     "path=" + url.QueryEscape(pick(h, h.recorded...).Path),
		"/table":      "name=t",
	}
	for _, route := range h.targets(v) {
		target := route + "?" + queries[route]
		if at != "" {
			target += "&at=" + url.QueryEscape(at)
		}
		w := v.get(target)
		always := route == "/v1/diff" || route == "/v1/history" || route == "/v1/status"
		if w.Code == http.StatusInternalServerError || always && w.Code != http.StatusOK {
			h.t.Errorf("GET %s = %d, %.300s; want an answer", target, w.Code, w.Body)
		}
	}
}

// pageParameters are those that the dashboard reads.
var pageParameters = strings.Fields("all at cluster from last name only path q role row since span state to topic zone")

// TestOddAddressesBreakNoPage gives long and malformed values to each parameter of each route and page.
func TestOddAddressesBreakNoPage(t *testing.T) {
	suite.In(t, suite.Seeds, suite.LongRace)
	recorded, err := sourcetest.Recording("../../hbasemodel/payload/testdata/2.6.4.txt")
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
