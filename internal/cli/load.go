package cli

import (
	"context"
	"fmt"
	"net/url"
	"strings"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
	"github.com/hquorum/hquorum/internal/monitor/doctor"
)

// This file prints the load of servers and tables, and the regions of one server.

// loadCells returns the cells for a load. Those that are not known are empty. l may be nil.
func loadCells(l *hbasemodel.Load) (regions, requests, size string) {
	if l == nil {
		return "", "", ""
	}
	if l.Requests != nil {
		requests = textfmt.Rate(*l.Requests)
	}
	return textfmt.Number(l.Regions), requests, textfmt.RegionSize(l.Bytes)
}

// withBusiest adds a note about a cluster's busiest region, which may be nil.
func withBusiest(s section, r *hbasemodel.RegionLoad) section {
	if r != nil {
		server, _ := payload.ParseServerName(r.Server) // the API has formatted it
		s.notes = append(s.notes, fmt.Sprintf("The busiest region is %s of table %s on %s, with %s requests/s.",
			r.Encoded, r.Table, server.Address(), textfmt.Rate(r.Rates.Total())))
	}
	return s
}

// printRegions prints the regions of the live region server that a user has named.
func (j *job) printRegions(ctx context.Context, name string) error {
	responses, err := j.getFromClusters(ctx, "/regionservers", nil)
	if err != nil {
		return err
	}
	var matches []string
	path := ""
	for _, r := range responses {
		servers, err := decode[api.RegionServers](j.apiClient, r.body)
		if err != nil {
			return err
		}
		for _, s := range servers.Rows {
			if name != "" && doctor.SilenceMatches(name, s.Name) {
				matches = append(matches, s.Name)
				path = clusterPath(r.cluster, "/regionservers/"+url.PathEscape(s.Name)+"/regions")
			}
		}
	}
	switch len(matches) {
	case 0:
		return fmt.Errorf("no live region server is called %q: hquorum rs lists them, and hquorum rs --help its "+
			"commands", name)
	case 1:
		return printResource(ctx, j, path, nil, showRegionLoads)
	}
	return fmt.Errorf("%q matches several region servers: give one of %s", name, Clean(strings.Join(matches, " ")))
}

func showRegionLoads(p *page, v *api.List[hbasemodel.RegionLoad]) {
	t := newTable("TABLE", "REGION", "READS/S", "WRITES/S", "SIZE")
	unrated := false
	for _, r := range v.Rows {
		reads, writes := "", ""
		if r.Rates != nil {
			reads, writes = textfmt.Rate(r.Rates.Reads), textfmt.Rate(r.Rates.Writes)
		}
		unrated = unrated || r.Rates == nil
		t.row(r.Table, r.Encoded, reads, writes, textfmt.RegionSize(r.Bytes))
	}
	p.printOr(t, "it has no regions")
	if unrated {
		p.note("The requests of a region are known once it has been in two reports of its server.")
	}
}
