// Package params has the parameters that several routes of package api share. huma finds the fields of an embedded
// struct only if its type is exported.
//
//nolint:lll // a struct tag cannot be wrapped
package params

import (
	"path"
	"slices"
	"strings"
	"time"
	"unicode"

	"github.com/danielgtaylor/huma/v2"

	"github.com/hquorum/hquorum/hbasemodel"
)

// ClusterInput names a cluster.
type ClusterInput struct {
	Cluster string `path:"cluster" maxLength:"1024" doc:"the cluster's parent znode without its first slash, URL-escaped: hbase for /hbase, a%2Fb for /a/b" example:"hbase"` //nolint:lll // a tag
}

// Resolve implements huma.Resolver. It refuses a cluster that is not a valid znode path.
func (o *ClusterInput) Resolve(huma.Context) []error {
	parent := o.Parent()
	if parent != "/" && path.Clean(parent) == parent && !strings.ContainsFunc(parent, unicode.IsControl) {
		return nil
	}
	const hint = "the cluster's path is its parent znode without the first slash, such as hbase"
	return []error{huma.Error400BadRequest(hint)}
}

// Parent returns the cluster's parent znode.
func (o *ClusterInput) Parent() string { return "/" + o.Cluster }

// TableInput names a table.
type TableInput struct {
	ClusterInput
	Table string `path:"table" maxLength:"1024" doc:"the table; with its namespace before a colon unless that is default" example:"orders"` //nolint:lll // a tag
}

// PageInput selects a page of a long list that is sorted by name.
type PageInput struct {
	Prefix string `query:"prefix" doc:"only names with this prefix"`
	After  string `query:"after" doc:"only names after this one: next of the previous page"`
	LimitInput
}

// LimitInput bounds a list.
type LimitInput struct {
	Limit int `query:"limit" minimum:"1" maximum:"1000000" doc:"the maximum number of rows; default: all"`
}

// EventsInput asks for events.
type EventsInput struct {
	After string    `query:"after" pattern:"^[0-9]{1,19}$" doc:"only events after this id, 0 for all that are kept; without it a list has the latest events, and a stream begins with the next one"` //nolint:lll // a tag
	Limit int       `query:"limit" default:"100" minimum:"1" maximum:"10000" doc:"the maximum length of a list; a stream has no limit"`                                                              //nolint:lll // a tag
	Kind  []string  `query:"kind" doc:"only these kinds, separated by commas" example:"[\"master-elected\"]"`
	Since time.Time `query:"since" doc:"only what happened from then on"`
	// LastEventID is the header that a browser sends when it reconnects.
	LastEventID string `header:"Last-Event-ID" pattern:"^[0-9]{1,19}$" doc:"resume a stream after this id; overrides after"` //nolint:lll // a tag
	Accept      string `header:"Accept" hidden:"true"`

	// Parent is the cluster's parent znode, or empty for all clusters.
	Parent string
}

// Wants reports whether an event matches the parameters. An event without a cluster concerns all of them.
func (in *EventsInput) Wants(e *hbasemodel.Event) bool {
	return (in.Parent == "" || e.Cluster == "" || e.Cluster == in.Parent) && !e.Time.Before(in.Since) &&
		(len(in.Kind) == 0 || slices.Contains(in.Kind, string(e.Kind)))
}
