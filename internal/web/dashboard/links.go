package dashboard

import (
	"html/template"
	"net"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// This file writes a server in the one way that all pages use: as host:port, with a link to its page.

// serverLinks returns a function that gives the link to the page of a server's address.
func (v *pageView) serverLinks() func(address string) string {
	page := v.To("server")
	if strings.Contains(page, "?") {
		page += "&name="
	} else {
		page += "?name="
	}
	return func(address string) string { return page + url.QueryEscape(address) }
}

// ServerLink writes a server of the page's cluster. name is a payload.ServerName, a full name, or host:port.
func (v *pageView) ServerLink(name any) template.HTML {
	address := short(text(name))
	if address == "" {
		return `<span class="dim">unknown</span>`
	}
	return anchor(v.serverLinks()(address), address)
}

// ServerLinkIn is like ServerLink, for a server of any cluster.
func (v *pageView) ServerLinkIn(cluster, name string) template.HTML {
	if cluster == "" || cluster == v.Cluster {
		return v.ServerLink(name)
	}
	return anchor(v.link("server", url.Values{"cluster": {cluster}, "name": {short(name)}}), short(name))
}

func anchor(link, address string) template.HTML {
	return template.HTML(`<a class="server" href="` + template.HTMLEscapeString(link) + `">` +
		template.HTMLEscapeString(address) + `</a>`)
}

// hasAddress returns a function that reports whether a server is at an address. A server whose name cannot be parsed is
// found by that name.
func hasAddress(address string) func(server payload.ServerName, name string) bool {
	host, portText, _ := net.SplitHostPort(address) // both are empty on failure
	port, _ := strconv.Atoi(portText)
	return func(server payload.ServerName, name string) bool {
		if server.Host == "" {
			return name != "" && name == address
		}
		return int(server.Port) == port && strings.EqualFold(server.Host, host)
	}
}

// codeOrServer matches a command between backticks, or what may be a server's full name or address.
var codeOrServer = regexp.MustCompile("`[^`]+`|[\\w.-]+,\\d+,\\d+|[\\w.-]+:\\d+")

// Prose converts a sentence to HTML. It sets the text between backticks as code, and links the cluster's servers.
func (v *pageView) Prose(sentence string) template.HTML {
	var out template.HTML
	done := 0
	for _, at := range codeOrServer.FindAllStringIndex(sentence, -1) {
		if name := sentence[at[0]:at[1]]; v.KnowsServer(name) {
			out, done = out+prose(sentence[done:at[0]])+v.ServerLink(name), at[1]
		}
	}
	return out + prose(sentence[done:])
}

// KnowsServer reports whether a server of the cluster is or was at an address, or at that of a full name.
func (v *pageView) KnowsServer(name string) bool {
	s, is := v.Snapshot, hasAddress(short(name))
	return s != nil && (s.Masters.Active != nil && is(s.Masters.Active.Server, "") ||
		slices.ContainsFunc(s.Masters.Backups, func(m *hbasemodel.Master) bool { return is(m.Server, "") }) ||
		slices.ContainsFunc(s.RegionServers.Rows, func(r *hbasemodel.RegionServer) bool { return is(r.Server, "") }) ||
		slices.ContainsFunc(s.Departures.Rows, func(l *hbasemodel.Leaver) bool { return is(l.Server, "") }))
}
