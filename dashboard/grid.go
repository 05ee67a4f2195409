package dashboard

import (
	"cmp"
	"html/template"
	"slices"
	"strings"
	"sync"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/hbase/kinship"
)

// tile is a region server in the grid. N is its index among the live ones.
type tile struct {
	N                  int
	Name, Label, Words string
	Meta, Draining     bool
	Broken             bool
	// Left is why it left, empty for a live server.
	Left    string
	Stopped bool
}

// rack is a group of tiles that share something.
type rack struct {
	Name  string
	Tiles []tile
	Up    int
}

// grids caches each cluster's rendered grid. It is the largest card, and changes only when a server does.
type grids struct {
	mu   sync.Mutex
	kept map[string]keptGrid
}

// keptGrid is a rendered grid with its inputs. Rows are immutable, so equal pointers mean an equal grid.
type keptGrid struct {
	rows      []*hbasemodel.RegionServer
	missing   []*hbasemodel.Leaver
	addresses int // how many of the rows have one
	several   bool
	untold    string
	html      template.HTML
}

func (k keptGrid) same(o keptGrid) bool {
	return slices.Equal(k.rows, o.rows) && slices.Equal(k.missing, o.missing) &&
		k.addresses == o.addresses && k.several == o.several && k.untold == o.untold
}

// The largest numbers of servers for which tiles are large, tiles are medium-sized, and the grid has no groups.
const (
	maxRoomyTiles     = 48
	maxDenseTiles     = 160
	maxUngroupedTiles = 8
)

// Grid returns the card that shows all region servers at a glance, including the missing ones.
func (v *pageView) Grid() (template.HTML, error) {
	now := keptGrid{
		rows: v.Snapshot.RegionServers.Rows, missing: v.Verdict().Missing, several: v.Several(), untold: v.untold(),
	}
	var servers []kinship.Server
	for _, r := range now.rows {
		s := kinship.Server{Host: r.Server.Host}
		if session := v.Session(r.Session); session != nil && session.Address != "" {
			s.Address = session.Address
			now.addresses++
		}
		servers = append(servers, s)
	}
	for _, l := range now.missing {
		servers = append(servers, kinship.Server{Host: l.Server.Host, Address: l.Address})
	}
	grids := &v.board.grids
	grids.mu.Lock()
	defer grids.mu.Unlock()
	key := v.Cluster + " " + v.Page.path
	if last, ok := grids.kept[key]; ok && last.same(now) {
		return last.html, nil
	}
	d := struct {
		*pageView
		Keeping hbasemodel.Keeping
		Racks   []rack
		Up      int
		Down    int
		Density string
		Untold  string
	}{
		v, v.Snapshot.RegionServers.Keeping, racks(tiles(now.rows, now.missing), servers),
		len(now.rows), len(now.missing), "roomy", now.untold,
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
	if grids.kept == nil || len(grids.kept) > 64 { // clusters come and go
		grids.kept = map[string]keptGrid{}
	}
	grids.kept[key] = now
	return now.html, nil
}

// racks groups tiles by what their servers share. A tile keeps its place when its server dies.
func racks(tiles []tile, servers []kinship.Server) (all []rack) {
	names := make([]string, len(tiles))
	if shared := kinship.Partition(servers); shared != nil && len(tiles) > maxUngroupedTiles {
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
			if t.Left == "" {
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

// tiles returns the tiles of the live servers, followed by those of the missing ones.
func tiles(live []*hbasemodel.RegionServer, missing []*hbasemodel.Leaver) []tile {
	rows := slices.Clone(live)
	for _, l := range missing {
		rows = append(rows, &hbasemodel.RegionServer{Name: l.Name, Server: l.Server})
	}
	label := labels(rows)
	all := make([]tile, 0, len(rows))
	for i, r := range rows {
		t := tile{N: i, Name: r.Name, Label: label[i], Meta: r.CarriesMeta, Draining: r.Draining}
		words := []string{address(r)}
		if i >= len(live) {
			l := missing[i-len(live)]
			t.Left = l.Words()
			t.Stopped = !l.Failed()
			words = append(words, t.Left)
		}
		if t.Meta {
			words = append(words, "hosts hbase:meta")
		}
		if t.Draining {
			words = append(words, "draining")
		}
		if t.Broken = r.Origin.Err != nil; t.Broken {
			words = append(words, "unreadable")
		}
		t.Words = strings.Join(words, ", ")
		all = append(all, t)
	}
	return all
}
