package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"strings"
	"time"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/api/apitypes"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/internal/server"
)

// This file has what the client commands share: how a command is set up and run as a job, how a response of the API is
// printed, and how the HBase cluster is selected.

// environment is what commands need from the process that they run in. Tests replace it.
type environment struct {
	lookup func(string) (string, bool) // os.LookupEnv
	now    func() time.Time
	zone   *time.Location
	machine
}

// The groups of commands in --help.
const (
	groupDaily       = "daily"
	groupInspect     = "look"
	groupParticipate = "take"
	groupZK          = "zk"
	groupServe       = "serve"
	groupBackup      = "backup"
	groupMove        = "move"
)

// groups are in the order of --help.
var groups = []*cobra.Group{
	{ID: groupDaily, Title: "Every day:"},
	{ID: groupInspect, Title: "More about HBase:"},
	{ID: groupZK, Title: "The quorum, its znodes and its clients:"},
	{ID: groupServe, Title: "Running a server:"},
	{ID: groupBackup, Title: "Backups:"},
	{ID: groupMove, Title: "Moving from ZooKeeper, and back:"},
	{ID: groupParticipate, Title: "Taking part in a cluster:"},
}

// job is the state of one run of a command: its options, its API client and its outputs.
type job struct {
	*options
	*apiClient // nil for a command that opens a session with the quorum
	page       // for the result
	env        environment
	errOut     io.Writer
	events     io.Writer       // for events; errOut if a child command owns stdout
	childErr   io.Writer       // the stderr of a child command
	kill       <-chan struct{} // closed by the second signal, to kill the child command
	flags      *pflag.FlagSet
}

// apiCommand adds the shared flags and RunE to a command that uses the HTTP API. The caller has already registered the
// command's own flags.
func (e environment) apiCommand(cmd *cobra.Command, o *options, run func(context.Context, *job, []string) error) *cobra.Command {
	if o.probeTargets = serversToProbe(cmd.Name()); o.probeTargets != nil {
		o.hbase = &HBaseCredentials{}
	}
	o.readings = reportReadings[cmd.Name()]
	o.needsQueues = o.givesVerdict || needsQueues(cmd.Name())
	o.files.pointOnly = !o.givesVerdict && !needsFindings(cmd.Name())
	o.registerAPI(cmd.Flags())
	_ = cmd.RegisterFlagCompletionFunc("cluster", e.completeClusters(o)) // fails only for an unknown flag
	if cmd.Flags().Lookup("until") != nil && cmd.Flags().Lookup("at") != nil {
		cmd.MarkFlagsMutuallyExclusive("at", "until")
	}
	return e.command(cmd, o, func(ctx context.Context, j *job, args []string) (err error) {
		if j.apiClient, err = o.connect(ctx, j.now, j.errOut); err != nil {
			return err
		}
		defer j.close()
		if !j.past.IsZero() {
			j.now = j.past
		}
		return run(ctx, j, args)
	})
}

// sessionCommand is like apiCommand for a command that opens a session with the quorum.
func (e environment) sessionCommand(cmd *cobra.Command, o *options, run func(context.Context, *job, []string) error) *cobra.Command {
	o.registerSession(cmd.Flags())
	return e.command(cmd, o, run)
}

func (e environment) command(cmd *cobra.Command, o *options, run func(context.Context, *job, []string) error) *cobra.Command {
	if cmd.Args == nil {
		cmd.Args = cobra.NoArgs
	}
	if cmd.ValidArgsFunction == nil {
		cmd.ValidArgsFunction = cobra.NoFileCompletions
	}
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if err := o.resolve(e); err != nil {
			return err
		}
		out, errOut := cmd.OutOrStdout(), cmd.ErrOrStderr()
		o.printWarnings(errOut)
		ctx, stop := server.NotifyWorking(cmd.Context())
		defer stop()
		j := &job{options: o, env: e, errOut: errOut, events: out, flags: cmd.Flags(), page: e.newPage(out)}
		if o.longRunning {
			server.IgnoreSIGPIPE()
			second, forget := server.NotifySecond()
			defer forget()
			if j.kill = second; len(args) > 0 {
				j.events = errOut
			}
		}
		err := run(ctx, j, args)
		if ctx.Err() != nil && errors.Is(err, context.Canceled) {
			return errors.New("interrupted")
		}
		return Advise(err)
	}
	return cmd
}

// Log returns a logger that writes plain lines with the prefix "hquorum: " to errOut.
func Log(errOut io.Writer) zerolog.Logger {
	return zerolog.New(zerolog.ConsoleWriter{
		Out: errOut, NoColor: true, PartsOrder: []string{zerolog.MessageFieldName}, FormatMessage: func(text any) string { return fmt.Sprint("hquorum: ", text) },
	})
}

// logf prints a message on stderr.
func (j *job) logf(format string, args ...any) {
	log := Log(j.errOut)
	log.Info().Msgf(format, args...)
}

// printEvent prints an event as a line of text, or v as JSON or YAML.
func (j *job) printEvent(v any, format string, args ...any) error {
	body, err := json.Marshal(v)
	switch {
	case err != nil:
	case j.output == asTable:
		_, err = fmt.Fprintf(j.events, "%s  %s\n", j.clock(j.env.now()), Clean(fmt.Sprintf(format, args...)))
	default:
		err = j.output.line(j.events, body)
	}
	return err
}

// printResponse prints a response of the API and returns it decoded. show prints the table format.
func printResponse[T any](j *job, body []byte, show func(*page, *T)) (*T, error) {
	if j.output != asTable {
		if err := j.output.write(j.w, body); err != nil { // unchanged, with fields that this version does not know
			return nil, err
		}
		return decode[T](j.apiClient, body)
	}
	v, err := decode[T](j.apiClient, body)
	if err != nil {
		return nil, err
	}
	if err := j.warnIfStale(body); err != nil {
		return nil, err
	}
	show(&j.page, v)
	return v, j.page.err
}

// printResult is like printResponse for a value that the command has built itself.
func printResult[T any](j *job, v *T, show func(*page, *T)) error {
	body, err := json.Marshal(v)
	if err != nil {
		return err
	}
	_, err = printResponse(j, body, show)
	return err
}

// allPages fetches all pages of a list. add merges a page into the result, and returns the value of parameter for the
// next page, or "" after the last one.
func allPages[T any](ctx context.Context, j *job, path, parameter string, query url.Values, add func(all, page *T) (next string)) (*T, error) {
	all := new(T)
	for {
		var page T
		if err := getJSON(ctx, j, path, query, &page); err != nil {
			return nil, err
		}
		next := add(all, &page)
		if next == "" {
			return all, nil
		}
		query.Set(parameter, next)
	}
}

// warnIfStale prints a warning above a response if its data is stale or the server reports a problem.
func (j *job) warnIfStale(body []byte) error {
	of, err := decode[struct {
		State hbasemodel.State `json:"state"`
	}](j.apiClient, body)
	if err == nil && of.State.Phase != monitor.Gone && of.State.Problem != "" {
		j.line("%s", j.paint(cell{Clean(of.State.Problem + "."), red}))
	}
	if err != nil || of.State.Phase != monitor.Gone {
		return err
	}
	who, how := j.describeOutage(of.State)
	warning := fmt.Sprintf("The %s has been %s (%s). This is the last known state.", who, how, of.State.Problem)
	j.line("%s", j.paint(cell{Clean(warning), red}))
	return nil
}

// describeOutage returns what is unavailable in the phase monitor.Gone, and in what way and for how long. If the server
// has stepped aside, it knows that the other members still serve, so the quorum is not at fault.
func (p *page) describeOutage(s hbasemodel.State) (who, how string) {
	if s.Aside {
		return "server", "behind the others for " + p.lasted(s.Since)
	}
	return "quorum", "unreachable for " + p.lasted(s.Since)
}

// printResource prints the response for a path that is relative to /v1, as printAvailable does.
func printResource[T any](ctx context.Context, j *job, path string, query url.Values, show func(*page, *T)) error {
	body, err := j.get(ctx, path, query)
	if err != nil {
		return err
	}
	return printAvailable(j, body, show)
}

// printAvailable prints a response. If it is empty because the quorum does not have that information, the command fails
// with the reason. JSON and YAML are printed even then.
func printAvailable[T any](j *job, body []byte, show func(*page, *T)) (err error) {
	unavailable := unavailableError(body)
	if unavailable == nil || j.output != asTable {
		_, err = printResponse(j, body, show)
	}
	return cmp.Or(err, unavailable)
}

// unavailableError returns an error if a response of the API is empty because the quorum does not have the information.
func unavailableError(body []byte) error {
	a := struct {
		apitypes.Completeness
		Keeping hbasemodel.Keeping `json:"keeping"`
		Rows    []struct{}         `json:"rows"`
	}{Completeness: apitypes.Completeness{Told: true}}
	_ = json.Unmarshal(body, &a) // each response has only some of these fields
	switch {
	case !a.Told:
		return errors.New(Clean(a.Reason))
	case a.Keeping.Availability == hbasemodel.NotKept && a.Rows != nil && len(a.Rows) == 0:
		return errors.New(Clean(a.Keeping.Reason))
	}
	return nil
}

// getClusterResource returns the response for a path that is relative to the cluster that [job.selectedCluster]
// returns.
func (j *job) getClusterResource(ctx context.Context, path string, query url.Values) ([]byte, error) {
	cluster, err := j.selectedCluster(ctx)
	if err != nil {
		return nil, err
	}
	return j.get(ctx, clusterPath(cluster, path), query)
}

// clusterPath returns the API path of a cluster's resource.
func clusterPath(cluster, path string) string {
	return "/clusters/" + url.PathEscape(strings.TrimPrefix(cluster, "/")) + path
}

// clusters returns all known clusters. It waits for a server that has just started and is still loading the tree.
func (j *job) clusters(ctx context.Context) ([]*hbasemodel.Cluster, error) {
	waiting, cancel := context.WithTimeout(ctx, j.requestTimeout)
	defer cancel()
	var list api.Clusters
	for {
		if err := getJSON(ctx, j, "/clusters", nil, &list); err != nil {
			return nil, err
		}
		if list.State.Phase != monitor.Starting || timeouts.Sleep(waiting, 50*time.Millisecond) != nil {
			break
		}
	}
	if len(list.Rows) == 0 && list.State.Phase != monitor.Watching {
		return nil, fmt.Errorf("%s has not read its quorum yet: %s",
			j.source, cmp.Or(list.State.Problem, "still loading"))
	}
	missing := len(list.Rows) == 0 || j.cluster != "" && !slices.Contains(parentsOf(list.Rows), j.cluster)
	if missing && list.State.Hidden != "" {
		return nil, fmt.Errorf("%s %w. %s", j.source, errNotVisible, list.State.Hidden)
	}
	return list.Rows, nil
}

// parentsOf returns the parent znodes of clusters.
func parentsOf(clusters []*hbasemodel.Cluster) (parents []string) {
	for _, c := range clusters {
		parents = append(parents, c.Parent)
	}
	return parents
}

// errNoCluster means that the quorum has no HBase cluster.
var errNoCluster = errors.New("no HBase yet")

// errNotVisible means that a cluster does not exist, or is hidden from visitors.
var errNotVisible = errors.New("shows no such cluster")

// noHBaseHint explains how a cluster comes to appear in an empty quorum.
const noHBaseHint = "it appears when a master starts whose hbase.zookeeper.quorum (hbase-site.xml) is this quorum " +
	"(but if its znodes were deleted, stop the masters, start none, and see docs/backups.md)"

// selectedClusters returns the cluster of --cluster, or else all clusters. If there is an HBase, it leaves out the
// parent znodes of jobs.
func (j *job) selectedClusters(ctx context.Context) ([]string, error) {
	known, err := j.clusters(ctx)
	if err != nil {
		return nil, err
	}
	// A cluster that was deleted must not make --cluster necessary.
	existing := slices.DeleteFunc(slices.Clone(known), (*hbasemodel.Cluster).Deleted)
	if !j.givesVerdict && j.cluster == "" && len(existing) > 0 {
		known = existing
	}
	for _, c := range known {
		if !j.givesVerdict && c.Deleted() && cmp.Or(j.cluster, c.Parent) == c.Parent {
			j.logf("the znodes of %s were deleted: see hquorum status", Clean(c.Parent))
		}
	}
	all := parentsOf(known)
	if len(all) == 0 && j.cluster == "" {
		return nil, fmt.Errorf("%w at %s: %s; --cluster names one that is deeper in the tree",
			errNoCluster, j.source, noHBaseHint)
	}
	if j.cluster == "" {
		return parentsOf(hbasemodel.WithoutJobs(known)), nil
	}
	for _, c := range all {
		if c == j.cluster {
			return []string{c}, nil
		}
	}
	if len(all) == 0 {
		return nil, fmt.Errorf("%w at %s under %s", errNoCluster, j.source, j.cluster)
	}
	return nil, fmt.Errorf("%s has no HBase cluster under %s, only under %s",
		j.source, j.cluster, strings.Join(all, ", "))
}

// listedClusters is like selectedClusters. But if exactly one cluster is a direct child of /, it leaves out the deeper
// ones.
func (j *job) listedClusters(ctx context.Context) ([]string, error) {
	some, err := j.selectedClusters(ctx)
	deep := func(parent string) bool { return strings.Count(parent, "/") > 1 }
	if top := slices.DeleteFunc(slices.Clone(some), deep); len(top) == 1 {
		return top, nil
	}
	return some, err
}

// selectedCluster returns the cluster of --cluster, or else the only one that listedClusters returns.
func (j *job) selectedCluster(ctx context.Context) (string, error) {
	some, err := j.listedClusters(ctx)
	if err != nil {
		return "", err
	}
	if len(some) > 1 {
		return "", fmt.Errorf("%s has several HBase clusters: choose one with --cluster or %s: %s",
			j.source, clusterVariable, strings.Join(some, ", "))
	}
	return some[0], nil
}
