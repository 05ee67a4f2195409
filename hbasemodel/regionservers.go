package hbasemodel

import (
	"slices"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// RegionServer is a region server that lives: one of rs
// (HRegionServer.createMyEphemeralNode, RegionServerTracker).
type RegionServer struct {
	// Name is the znode's, host,port,startcode. Server is the same, the zero
	// value where the name is none.
	Name   string             `json:"name"`
	Server payload.ServerName `json:"server"`
	// InfoPort is the port of the web UI; 0 or -1 where there is none.
	InfoPort int32 `json:"infoPort"`
	// Version is HBase's, empty where the server did not say; Build is all that
	// it said, nil for nothing.
	Version string               `json:"version,omitempty"`
	Build   *payload.VersionInfo `json:"build,omitempty"`
	// Since is when it registered.
	Since   time.Time `json:"since,omitzero"`
	Session SessionID `json:"session,omitzero"`
	// Draining: it takes no more regions.
	Draining bool `json:"draining"`
	// CarriesMeta: a replica of hbase:meta is on it, says its location.
	CarriesMeta bool   `json:"carriesMeta"`
	Origin      Origin `json:"origin"`
	// Regions counts its open regions. Only Counted sets it.
	Regions *int `json:"regions,omitempty" doc:"its open regions; missing if they were not counted"`
	// Load is set only in the answers of package api.
	Load *Load `json:"load,omitempty" doc:"as the server has reported it to the master; missing if that is not known"`
}

// Counted returns a copy of the server with its Regions. If there is no census, or the server is younger than it,
// Counted returns the server as it is.
func (r *RegionServer) Counted(c *Census) *RegionServer {
	if c == nil || r.Since.After(c.At) {
		return r
	}
	counted := *r
	counted.Regions = new(c.Servers[r.Name])
	return &counted
}

func (c *cluster) regionServer(n *node) *RegionServer {
	info := as[payload.RegionServerInfo](n)
	r := &RegionServer{
		Name: n.name, Server: n.server, InfoPort: info.InfoPort, Build: info.Version,
		Since: n.origin.Ctime, Session: n.origin.Session,
		Draining: c.nodes["draining/"+n.name] != nil, Origin: n.origin,
	}
	r.CarriesMeta = slices.ContainsFunc(c.metas.read(), func(m *MetaLocation) bool { return m.Server == n.server && m.Server != payload.ServerName{} })
	if info.Version != nil {
		r.Version = info.Version.Version
	}
	return r
}

// lives says whether a server is up, or may be because ACLs hide the list.
func (c *cluster) lives(s payload.ServerName) bool { return c.serving[s] > 0 || c.hidden["rs"] > 0 }

// DrainingServer is a region server that takes no more regions: one of draining
// (1.x: bin/draining_servers.rb; 2.x: HMaster.decommissionRegionServers).
type DrainingServer struct {
	Name   string             `json:"name"`
	Server payload.ServerName `json:"server"`
	// Lives: a region server of that name is up.
	Lives  bool      `json:"lives"`
	Since  time.Time `json:"since,omitzero"`
	Origin Origin    `json:"origin"`
}

func (c *cluster) drainingServer(n *node) *DrainingServer {
	return &DrainingServer{
		Name: n.name, Server: n.server, Lives: c.nodes["rs/"+n.name] != nil,
		Since: n.origin.Ctime, Origin: n.origin,
	}
}
