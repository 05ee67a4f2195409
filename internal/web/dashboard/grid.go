package dashboard

import (
	"cmp"
	"html/template"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/serverstate"
)

// This file draws the grid of region servers: one tile for each server, grouped by failure domain, with a short label.

// tile is a region server in the grid. N is its index among the live ones.
type tile struct {
	N                  int
	Name, Label, Words string
	Meta, Draining     bool
	Broken             bool
	// Regions counts its regions in words, if they were counted. Idle means that it has none.
	Regions string
	Idle    bool
	// Requests is its load in words, if the master has reported that.
	Requests string
	// Trouble is the reason why a live server does not serve.
	Trouble string
	// Left is why it left, and Fate is the class for that: dead, exited or stopped. Both are empty for a live server.
	Left, Fate string
}

// rack is a group of tiles whose servers share a failure domain.
type rack struct {
	Name  string
	Tiles []tile
	Up    int
}

// grids caches each cluster's rendered grid. It is the largest card, and changes only when a server does.
type grids struct {
	mu     sync.Mutex
	cached map[string]cachedGrid
}

// cachedGrid is a rendered grid with its inputs. Rows are immutable, so equal pointers mean an equal grid.
type cachedGrid struct {
	rows       []*hbasemodel.RegionServer
	missing    []*hbasemodel.Leaver
	addresses  int // how many of the rows have one
	several    bool
	whyNoTimes string
	census     *hbasemodel.Census
	reports    *hbasemodel.Reports
	troubles   map[string]serverstate.Trouble
	meta       *hbasemodel.MetaLocation
	html       template.HTML
}

func (k cachedGrid) same(o cachedGrid) bool {
	return slices.Equal(k.rows, o.rows) && slices.Equal(k.missing, o.missing) &&
		k.census == o.census && k.meta == o.meta && maps.Equal(k.troubles, o.troubles) &&
		k.reports == o.reports &&
		k.addresses == o.addresses && k.several == o.several && k.whyNoTimes == o.whyNoTimes
}

// The largest numbers of servers for which tiles are large, tiles are medium-sized, and the grid has no groups.
const (
	maxRoomyTiles     = 48
	maxDenseTiles     = 160
	maxUngroupedTiles = 8
)

// Grid returns the card that shows all region servers at a glance, including the missing ones.
func (v *pageView) Grid() (template.HTML, error) {
	now := cachedGrid{
		rows: v.Snapshot.RegionServers.Rows, missing: serverstate.Missing(v.Snapshot, v.now), several: v.Several(),
		whyNoTimes: v.whyNoSessionTimes(), census: v.Census(), troubles: v.Troubles(),
		meta: serverstate.Meta(v.Snapshot), reports: v.Snapshot.Probes.CurrentReports(v.now),
	}
	var servers []serverstate.Placement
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
	key := v.Cluster + " " + v.Page.path
	if last, ok := grids.cached[key]; ok && last.same(now) {
		return last.html, nil
	}
	dead := serverstate.CountDead(now.troubles)
	d := struct {
		*pageView
		Keeping hbasemodel.Keeping
		Racks   []rack
		Up      int
		Dead    int // probably
		Down    int
		Density string
		Untold  string
	}{
		v, v.Snapshot.RegionServers.Keeping, racks(now.tiles(), servers),
		len(now.rows) - dead, dead, len(now.missing), "roomy", now.whyNoTimes,
	}
	switch {
	case len(servers) > maxDenseTiles:
		d.Density = "tiny"
	case len(servers) > maxRoomyTiles:
		d.Density = "dense"
	}
	var err error
	if now.html, err = execute("tiles", d); err != nil {
		return "", err
	}
	if grids.cached == nil || len(grids.cached) > 64 { // clusters come and go
		grids.cached = map[string]cachedGrid{}
	}
	grids.cached[key] = now
	return now.html, nil
}

// racks groups tiles by the failure domains of their servers. A tile keeps its place when its server dies.
func racks(tiles []tile, servers []serverstate.Placement) (all []rack) {
	names := make([]string, len(tiles))
	if shared := serverstate.Partition(servers); shared != nil && len(tiles) > maxUngroupedTiles {
		for i, name := range shared {
			names[i] = cmp.Or(name, "others")
		}
	}
	byName := map[string][]tile{}
	for i, t := range tiles {
		byName[names[i]] = append(byName[names[i]], t)
	}
	for name, tiles := range byName {
		r := rack{Name: name, Tiles: tiles}
		slices.SortFunc(tiles, func(a, b tile) int { return strings.Compare(a.Name, b.Name) })
		for _, t := range tiles {
			if t.Left == "" && t.Trouble != string(serverstate.Dead) {
				r.Up++
			}
		}
		all = append(all, r)
	}
	slices.SortFunc(all, func(a, b rack) int { // so that 10.0.9.0 comes before 10.0.10.0
		return cmp.Or(len(a.Name)-len(b.Name), strings.Compare(a.Name, b.Name))
	})
	return all
}

// Troubles returns a short reason for each live server that does not serve, by full server name.
func (v *pageView) Troubles() map[string]serverstate.Trouble {
	return serverstate.Troubles(v.Snapshot, v.knownSessions())
}

// tiles returns the tiles of the live servers, followed by those of the missing ones.
func (k cachedGrid) tiles() []tile {
	rows := slices.Clone(k.rows)
	for _, l := range k.missing {
		rows = append(rows, &hbasemodel.RegionServer{Name: l.Name, Server: l.Server})
	}
	label := labels(rows)
	all := make([]tile, 0, len(rows))
	for i, r := range rows {
		t := tile{N: i, Name: r.Name, Label: label[i], Draining: r.Draining}
		if i >= len(k.rows) {
			l := k.missing[i-len(k.rows)]
			if t.Left, t.Fate = l.Words(), l.Words(); l.Failed() {
				t.Fate = "dead"
			}
		} else {
			t.Trouble = string(k.troubles[r.Name])
			t.Meta = k.meta != nil && k.meta.Server == r.Server
			if k.reports != nil && k.reports.Servers[r.Name].Requests != nil && t.Trouble == "" {
				t.Requests = textfmt.Number(int(*k.reports.Servers[r.Name].Requests)) + " req/s"
			}
			if n := r.Counted(k.census).Regions; n != nil {
				t.Regions, t.Idle = textfmt.Count(*n, "region", "regions"), *n == 0
			}
		}
		words := []string{address(r), t.Left, t.Trouble, t.Regions, t.Requests}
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

// labels returns a short, distinct label for each server. It omits a domain that all share, adds the port only if a
// host has several servers, and uses the port alone if many servers share a single host.
func labels(rows []*hbasemodel.RegionServer) []string {
	if few := fewOnOneHost(rows); few != nil {
		return few
	}
	hosts := map[string]int{}
	domain, first := "", true
	for _, r := range rows {
		hosts[r.Server.Host]++
		_, d, _ := strings.Cut(r.Server.Host, ".")
		if first {
			domain, first = d, false
		}
		if d != domain {
			domain = ""
		}
	}
	all := make([]string, 0, len(rows))
	for _, r := range rows {
		host := r.Server.Host
		short := host
		if domain != "" && !isIPv4(host) {
			short = strings.TrimSuffix(host, "."+domain)
		}
		port := ":" + strconv.Itoa(int(r.Server.Port))
		switch {
		case host == "":
			all = append(all, r.Name)
		case hosts[host] == 1:
			all = append(all, short)
		case len(hosts) == 1:
			all = append(all, port)
		default:
			all = append(all, short+port)
		}
	}
	return fitted(all)
}

// fewOnOneHost returns each host:port if a few servers share one host with a short name, as in a test cluster.
// Otherwise it returns nil.
func fewOnOneHost(rows []*hbasemodel.RegionServer) (all []string) {
	for _, r := range rows {
		if len(rows) < 2 || len(rows) > maxUngroupedTiles || r.Server.Host != rows[0].Server.Host ||
			len(address(r)) > maxWideLabelRunes {
			return nil
		}
		all = append(all, address(r))
	}
	return all
}

// isIPv4 reports whether a host is an IPv4 address, which has no domain to omit.
func isIPv4(host string) bool { return strings.Trim(host, "0123456789.") == "" }

// maxLabelRunes is how many characters fit on a tile. maxWideLabelRunes applies if there are few tiles.
const maxLabelRunes, maxWideLabelRunes = 13, 16

// fitted shortens labels that are too long for their tiles. Server names mostly differ at the end, so it drops the
// common prefix first, and then the middle.
func fitted(all []string) []string {
	longest := 0
	for _, label := range all {
		longest = max(longest, len(label))
	}
	if longest <= maxLabelRunes {
		return all
	}
	same := commonPrefixLen(all)
	for i, label := range all {
		if same > 0 {
			label = "…" + label[same:]
		}
		if letters := []rune(label); len(letters) > maxLabelRunes {
			const head = 4
			label = string(letters[:head]) + "…" + string(letters[len(letters)-(maxLabelRunes-head-1):])
		}
		all[i] = label
	}
	return all
}

// commonPrefixLen returns the length of the labels' common prefix, up to and including its last separator.
func commonPrefixLen(all []string) int {
	if len(all) < 2 {
		return 0
	}
	same := all[0]
	for _, label := range all[1:] {
		for !strings.HasPrefix(label, same) {
			same = same[:len(same)-1]
		}
	}
	return strings.LastIndexAny(same, "-._") + 1
}
