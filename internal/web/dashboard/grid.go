package dashboard

import (
	"cmp"
	"fmt"
	"html/template"
	"maps"
	"math"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file draws the grid of region servers: one tile for each, grouped by failure domain. The grid's heading has the
// page's only count of them.

// tile is a region server in the grid. N is its index among the live ones.
type tile struct {
	*hbasemodel.RegionServer
	N                  int
	Label, Words, Link string
	Meta, Broken       bool
	// Regions counts its regions in words, if they were counted. Idle means that it has none.
	Regions string
	Idle    bool
	// Requests is its load in words, if the master has reported that. Load is the same as a loadLevel.
	Requests string
	Load     int
	// Trouble is the reason why a live server does not serve.
	Trouble serverstate.Trouble
	// Left is why it left, and Fate is the class for that: dead, exited or stopped. Both are empty for a live server.
	Left, Fate string
}

func (t tile) up() bool { return t.Left == "" && t.Trouble.Answers() }

// rack is a group of tiles whose servers share a failure domain.
type rack struct {
	Name  string
	Tiles []tile
	Up    int
	// Wide means that the labels are long.
	Wide bool
}

// grids caches each cluster's rendered grid. It is the largest card, and changes only when a server does.
type grids struct {
	mu     sync.Mutex
	cached map[string]cachedGrid
}

// cachedGrid is a rendered grid with its inputs. Rows are immutable, so equal pointers mean an equal grid.
type cachedGrid struct {
	rows      []*hbasemodel.RegionServer
	missing   []*hbasemodel.Leaver
	addresses int // how many of the rows have one
	several   bool
	census    *hbasemodel.Census
	reports   *hbasemodel.Reports
	troubles  map[string]serverstate.Trouble
	meta      *hbasemodel.MetaLocation
	html      template.HTML
}

func (k cachedGrid) same(o cachedGrid) bool {
	return slices.Equal(k.rows, o.rows) && slices.Equal(k.missing, o.missing) &&
		k.census == o.census && k.meta == o.meta && maps.Equal(k.troubles, o.troubles) &&
		k.reports == o.reports && k.addresses == o.addresses && k.several == o.several
}

// The largest numbers of servers whose tiles have the full address, a label with figures, and a label. All of them fit
// on the first screen.
const (
	maxLargeTiles = 6
	maxRoomyTiles = 40
	maxDenseTiles = 120
)

// Tiles are grouped only into a few racks of several servers, because each rack takes room.
const minRackTiles, maxRacks = 8, 21

func density(tiles int) string {
	switch {
	case tiles <= maxLargeTiles:
		return "large"
	case tiles <= maxRoomyTiles:
		return "roomy"
	case tiles <= maxDenseTiles:
		return "dense"
	}
	return "tiny"
}

// Grid returns the card that shows all region servers at a glance, including the missing ones.
func (v *pageView) Grid() (template.HTML, error) {
	now := cachedGrid{
		rows: v.Snapshot.RegionServers.Rows, missing: v.missing(), several: v.Several(), census: v.Census(),
		troubles: v.Troubles(), meta: serverstate.Meta(v.Snapshot), reports: v.Reports(),
	}
	servers := make([]serverstate.Placement, 0, len(now.rows)+len(now.missing))
	for _, r := range now.rows {
		s := serverstate.Placement{Host: r.Server.Host}
		if session := v.Session(r.Session); session != nil && session.Address != "" {
			s.Address = session.Address
			now.addresses++
		}
		servers = append(servers, s)
	}
	for _, l := range now.missing {
		servers = append(servers, serverstate.Placement{Host: l.Server.Host, Address: l.Address})
	}
	grids := &v.board.grids
	grids.mu.Lock()
	defer grids.mu.Unlock()
	if last, ok := grids.cached[v.Cluster]; ok && last.same(now) {
		return last.html, nil
	}
	tiles := now.tiles(v.serverLinks())
	var err error
	now.html, err = execute("tiles", struct {
		Keeping        hbasemodel.Keeping
		Count, Density string
		Racks          []rack
	}{v.Snapshot.RegionServers.Keeping, countTiles(tiles), density(len(tiles)), racks(tiles, servers)})
	if err != nil {
		return "", err
	}
	if grids.cached == nil || len(grids.cached) > 64 { // clusters come and go
		grids.cached = map[string]cachedGrid{}
	}
	grids.cached[v.Cluster] = now
	return now.html, nil
}

// countTiles says how many servers are up, and what is wrong with the others: "2 of 3 up · paused: 1".
func countTiles(tiles []tile) string {
	up, others := 0, map[string]int{}
	for _, t := range tiles {
		if t.up() {
			up++
		} else {
			others[cmp.Or(t.Left, string(t.Trouble))]++
		}
	}
	if up == len(tiles) {
		return textfmt.Number(up) + " up"
	}
	text := fmt.Sprintf("%s of %s up", textfmt.Number(up), textfmt.Number(len(tiles)))
	for _, why := range slices.Sorted(maps.Keys(others)) {
		text += fmt.Sprintf(" · %s: %s", why, textfmt.Number(others[why]))
	}
	return text
}

// racks groups tiles by the failure domains of their servers. A tile keeps its place when its server dies.
func racks(tiles []tile, servers []serverstate.Placement) (all []rack) {
	byName := map[string][]tile{}
	for i, name := range serverstate.Partition(servers) {
		name = cmp.Or(name, "others")
		byName[name] = append(byName[name], tiles[i])
	}
	if len(tiles) > 0 && (len(byName) == 0 || len(byName) > min(len(tiles)/minRackTiles, maxRacks)) {
		byName = map[string][]tile{"": tiles}
	}
	for name, tiles := range byName {
		r := rack{Name: name, Tiles: tiles}
		slices.SortFunc(tiles, func(a, b tile) int { return strings.Compare(a.Name, b.Name) })
		for _, t := range tiles {
			if t.up() {
				r.Up++
			}
		}
		if len(servers) > maxLargeTiles && len(servers) <= maxDenseTiles {
			r.shortenLabels()
		}
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b rack) int { // so that 10.0.9.0 comes before 10.0.10.0
		return cmp.Or(len(a.Name)-len(b.Name), strings.Compare(a.Name, b.Name))
	})
	return all
}

func (r *rack) shortenLabels() {
	rows := make([]*hbasemodel.RegionServer, len(r.Tiles))
	for i, t := range r.Tiles {
		rows[i] = t.RegionServer
	}
	for i, label := range labels(rows) {
		r.Tiles[i].Label, r.Wide = label, r.Wide || utf8.RuneCountInString(label) > maxNarrowRunes
	}
}

// tiles returns the tiles of the live servers, followed by those of the missing ones. link gives a server's page.
func (k cachedGrid) tiles(link func(address string) string) []tile {
	rows := slices.Clone(k.rows)
	for _, l := range k.missing {
		rows = append(rows, &hbasemodel.RegionServer{Name: l.Name, Server: l.Server})
	}
	most := mostRequests(k.reports)
	all := make([]tile, 0, len(rows))
	for i, r := range rows {
		at := address(r)
		t := tile{RegionServer: r, N: i, Label: at, Link: link(at)}
		if i >= len(k.rows) {
			t.Left, t.Fate = fateOf(k.missing[i-len(k.rows)])
		} else {
			t.Trouble = k.troubles[r.Name]
			t.Meta = k.meta != nil && k.meta.Server == r.Server
			if requests := loadOf(k.reports, r.Name).Requests; requests != nil && t.Trouble == "" {
				t.Requests, t.Load = textfmt.Rate(*requests)+" req/s", loadLevel(*requests, most)
			}
			if n := r.Counted(k.census).Regions; n != nil {
				t.Regions, t.Idle = textfmt.Count(*n, "region", "regions"), *n == 0
			}
		}
		words := []string{at, t.Left, string(t.Trouble), t.Regions, t.Requests}
		if t.Meta {
			words = append(words, "hosts hbase:meta")
		}
		if t.Draining {
			words = append(words, "draining")
		}
		if t.Broken = r.Origin.Err != nil; t.Broken {
			words = append(words, "unreadable")
		}
		t.Words = strings.Join(slices.DeleteFunc(words, func(w string) bool { return w == "" }), ", ")
		all = append(all, t)
	}
	return all
}

// fateOf returns why a server has left, and the class of its tile.
func fateOf(l *hbasemodel.Leaver) (words, class string) {
	switch {
	case l.Exit == hbasemodel.ExitStopped:
		class = "stopped"
	case serverstate.Unplanned(l):
		class = "dead"
	default:
		class = "exited"
	}
	return l.Words(), class
}

// Classes returns the classes of the tile's element.
func (t tile) Classes() string {
	classes := "tile"
	for _, c := range [...]struct {
		has  bool
		name string
	}{
		{t.Meta, "meta"}, {t.Draining, "draining"}, {t.Broken, "broken"}, {t.Idle, "idle"},
		{t.Trouble != "", "troubled"}, {t.Fate != "", t.Fate}, {t.Load > 0, loadClasses[t.Load]},
	} {
		if c.has {
			classes += " " + c.name
		}
	}
	return classes
}

// loadClasses are the CSS classes for the levels of load. The policy for content allows no inline style.
var loadClasses = [...]string{"", "load1", "load2", "load3", "load4", "load5"}

// minFullLoad is the fewest requests per second that look like full load, so that an idle cluster looks idle.
const minFullLoad = 100

// loadLevel returns an index of loadClasses for a number of requests per second. most is the highest such number.
func loadLevel(requests, most float64) int {
	return int(math.Round(requests / max(most, minFullLoad) * float64(len(loadClasses)-1)))
}

// mostRequests returns the requests per second of the busiest server. reports may be nil.
func mostRequests(reports *hbasemodel.Reports) (most float64) {
	if reports != nil {
		for _, load := range reports.Servers {
			if load.Requests != nil {
				most = max(most, *load.Requests)
			}
		}
	}
	return most
}

// loadOf returns the load of the server with that full name, or the zero value. reports may be nil.
func loadOf(reports *hbasemodel.Reports, server string) hbasemodel.Load {
	if reports == nil {
		return hbasemodel.Load{}
	}
	return reports.Servers[server]
}
