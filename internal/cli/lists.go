package cli

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// This file prints a resource that every cluster has, such as its tables. Without --cluster, it covers all clusters:
// each table gets a column for the cluster, and each row or object in JSON gets a field.

// listCommand sets up a command that prints the API's response for one path, which is relative to the cluster.
func listCommand[T any](e environment, cmd *cobra.Command, path string, show func(*page, *T) []section) *cobra.Command {
	return e.apiCommand(cmd, &options{}, func(ctx context.Context, j *job, _ []string) error {
		return printList(ctx, j, path, nil, show)
	})
}

// clusterResponse is the API's response about one cluster.
type clusterResponse struct {
	cluster string
	body    []byte
}

// getFromClusters returns the responses for a path that is relative to each cluster of [job.listedClusters].
func (j *job) getFromClusters(ctx context.Context, path string, query url.Values) ([]clusterResponse, error) {
	clusters, err := j.listedClusters(ctx)
	if err != nil {
		return nil, err
	}
	all := make([]clusterResponse, len(clusters))
	for i, cluster := range clusters {
		body, err := j.get(ctx, clusterPath(cluster, path), query)
		if err != nil {
			return nil, err
		}
		all[i] = clusterResponse{cluster, body}
	}
	return all, nil
}

// printList prints the responses of all listed clusters for a path. It fails if the quorum has that information for
// none of them.
func printList[T any](
	ctx context.Context, j *job, path string, query url.Values, show func(*page, *T) []section,
) error {
	all, err := j.getFromClusters(ctx, path, query)
	if err != nil {
		return err
	}
	if len(all) == 1 {
		return printAvailable(j, all[0].body, func(p *page, v *T) { p.sections(show(p, v)...) })
	}
	var unavailable error
	if !slices.ContainsFunc(all, func(r clusterResponse) bool { return unavailableError(r.body) == nil }) {
		unavailable = unavailableError(all[0].body)
	}
	if j.output != asTable {
		return errors.Join(j.printCombined(all), unavailable)
	}
	if err := errors.Join(unavailable, j.warnIfStale(all[0].body)); err != nil {
		return err
	}
	var merged []section
	notes := map[[2]string][]string{} // the clusters that have a note, by its section's heading and its text
	for _, r := range all {
		v, err := decode[T](j.apiClient, r.body)
		if err != nil {
			return err
		}
		for _, s := range show(&j.page, v) {
			merged = mergeSection(merged, r.cluster, s)
			for _, note := range s.notes {
				notes[[2]string{s.heading, note}] = append(notes[[2]string{s.heading, note}], r.cluster)
			}
		}
	}
	for _, s := range merged {
		for i, note := range s.notes {
			if clusters := notes[[2]string{s.heading, note}]; len(clusters) < len(all) {
				s.notes[i] = strings.Join(clusters, ", ") + ": " + note
			}
		}
	}
	j.sections(merged...)
	return j.page.err
}

// mergeSection adds the rows and the new notes of a cluster's section to the section with the same heading.
func mergeSection(merged []section, cluster string, s section) []section {
	i := slices.IndexFunc(merged, func(m section) bool { return m.heading == s.heading })
	if i < 0 {
		t := newTable(append([]string{"CLUSTER"}, s.table.heads...)...).withMinor(s.table.minor...)
		i, merged = len(merged), append(merged, section{heading: s.heading, table: t})
	}
	m := &merged[i]
	for _, row := range s.table.rows {
		m.table.rows = append(m.table.rows, append([]cell{{text: Clean(cluster)}}, row...))
	}
	for _, note := range s.notes {
		if !slices.Contains(m.notes, note) {
			m.notes = append(m.notes, note)
		}
	}
	return merged
}

// jsonObject is a response or a row, with the fields that this version does not know.
type jsonObject map[string]json.RawMessage

// printCombined prints the responses of several clusters as one object, whose field "clusters" lists them. Their rows
// move to the object's own "rows", so that a filter for one cluster also works for several. Each response and each row
// gets the field "cluster".
func (j *job) printCombined(all []clusterResponse) error {
	combined := map[string][]jsonObject{}
	for _, r := range all {
		response, err := decode[jsonObject](j.apiClient, r.body)
		if err != nil {
			return err
		}
		cluster, _ := json.Marshal(r.cluster) // cannot fail for a string
		if list, isList := (*response)["rows"]; isList {
			rows, err := decode[[]jsonObject](j.apiClient, list)
			if err != nil {
				return err
			}
			for _, row := range *rows {
				row["cluster"] = cluster
			}
			combined["rows"] = append(append([]jsonObject{}, combined["rows"]...), *rows...)
			delete(*response, "rows")
		}
		(*response)["cluster"] = cluster
		combined["clusters"] = append(combined["clusters"], *response)
	}
	return j.output.Print(j.w, combined, nil)
}
