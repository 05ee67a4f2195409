package cli

import (
	"context"
	"io"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
)

// completionTimeout is short, because the user waits at the keyboard.
const completionTimeout = 2 * time.Second

var completeMoments = cobra.FixedCompletions([]string{"1h ago", "yesterday 03:12"}, cobra.ShellCompDirectiveNoFileComp)

// flagCompletions are the completions for flags with these names, in any command.
var flagCompletions = map[string]cobra.CompletionFunc{
	"at": completeMoments, "from": completeMoments, "to": completeMoments, "since": completeMoments,
	"timeout":         cobra.FixedCompletions([]string{"2s", "10s", "1m"}, cobra.ShellCompDirectiveNoFileComp),
	"session-timeout": cobra.FixedCompletions([]string{"10s", "30s", "90s"}, cobra.ShellCompDirectiveNoFileComp),
	"role":            cobra.FixedCompletions(roles(), cobra.ShellCompDirectiveNoFileComp),
	"zk-auth":         cobra.FixedCompletions([]string{"digest:"}, cobra.ShellCompDirectiveNoFileComp|cobra.ShellCompDirectiveNoSpace),
}

// These match the names of the flags that take a path.
var (
	directoryFlag = regexp.MustCompile(`-dir$|^(logs|zk-data|zk-data-log)$`)
	fileFlag      = regexp.MustCompile(`(file|cert|key|keytab|conf|cfg|jaas)$|^(audit-log|config|diff|sasl-users)$`)
)

// roles returns the roles that a session can have.
func roles() (names []string) {
	for _, r := range hbasemodel.AllRoles() {
		names = append(names, string(r))
	}
	return names
}

// completeFlags registers shell completions for the flags of cmd and its subcommands. A flag completes to the choices
// that its type lists, or to directories or files if its name says so, or else to nothing.
func completeFlags(cmd *cobra.Command) {
	for _, c := range cmd.Commands() {
		completeFlags(c)
	}
	cmd.LocalFlags().VisitAll(func(f *pflag.Flag) {
		complete := flagCompletions[f.Name]
		_, own := cmd.GetFlagCompletionFunc(f.Name)
		switch kind := f.Value.Type(); {
		case own:
			return
		case complete != nil:
		case strings.Contains(kind, "|"):
			complete = cobra.FixedCompletions(strings.Split(kind, "|"), cobra.ShellCompDirectiveNoFileComp)
		case directoryFlag.MatchString(f.Name):
			_ = cmd.MarkFlagDirname(f.Name) // fails only for an unknown flag
			return
		case fileFlag.MatchString(f.Name):
			return // the shell completes files by default
		default:
			complete = cobra.NoFileCompletions
		}
		_ = cmd.RegisterFlagCompletionFunc(f.Name, complete) // fails only for an unknown flag
	})
}

// complete returns the names that find gets from the API within completionTimeout.
func (e environment) complete(ctx context.Context, o *options, find func(context.Context, *job) ([]string, error)) ([]string, cobra.ShellCompDirective) {
	o.timeout, o.needsQueues = min(o.timeout, completionTimeout), false
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	if err := o.resolve(e); err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	a, err := o.connect(ctx, e.now().In(e.zone), io.Discard)
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	defer a.close()
	names, err := find(ctx, &job{options: o, apiClient: a, errOut: io.Discard})
	if err != nil {
		return nil, cobra.ShellCompDirectiveError
	}
	return names, cobra.ShellCompDirectiveNoFileComp
}

// completeClusters completes the parent znodes of clusters.
func (e environment) completeClusters(o *options) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, _ string) ([]string, cobra.ShellCompDirective) {
		o.cluster = ""
		return e.complete(cmd.Context(), o, func(ctx context.Context, j *job) ([]string, error) {
			all, err := j.clusters(ctx)
			return parentsOf(all), err
		})
	}
}

// completeTables completes the tables whose states the quorum knows, so it puts no load on HBase. HBase 3 keeps no
// table states in the quorum.
func (e environment) completeTables(o *options) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return e.complete(cmd.Context(), o, func(ctx context.Context, j *job) (names []string, err error) {
			cluster, err := j.selectedCluster(ctx)
			if err != nil {
				return nil, err
			}
			var list api.Tables
			query := url.Values{"prefix": {prefix}, "limit": {"100"}}
			err = getJSON(ctx, j, clusterPath(cluster, "/tables"), query, &list)
			for _, t := range list.Rows {
				names = append(names, t.Name)
			}
			return names, err
		})
	}
}

// completeServers completes the names of live region servers, for a command that opens a session.
func (e environment) completeServers(o *options) cobra.CompletionFunc {
	return func(cmd *cobra.Command, already []string, _ string) ([]string, cobra.ShellCompDirective) {
		if len(o.etcd.Endpoints) > 0 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		apiOptions := &options{}
		apiOptions.registerAPI(pflag.NewFlagSet("", pflag.ContinueOnError))
		apiOptions.zk, apiOptions.credentials, apiOptions.cluster = o.zk, o.credentials, o.cluster
		return e.complete(cmd.Context(), apiOptions, func(ctx context.Context, j *job) (names []string, err error) {
			var list api.List[hbasemodel.RegionServer]
			err = getJSON(ctx, j, clusterPath(j.cluster, "/regionservers"), nil, &list)
			for _, s := range list.Rows {
				if !slices.Contains(already, s.Name) {
					names = append(names, s.Name)
				}
			}
			return names, err
		})
	}
}
