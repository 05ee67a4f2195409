package cli

import (
	"context"
	"encoding/json"
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// commands returns the commands that ask a quorum, in the order of --help.
func (e environment) commands() []*cobra.Command {
	return slices.Concat(
		inGroup(groupDaily, statusCommand(e), doctorCommand(e), incidentCommand(e), serversCommand(e)),
		inGroup(groupInspect, e.hbaseCommands()...),
		inGroup(groupZK, quorumCommand(e), sessionsCommand(e), watchesCommand(e), treeCommand(e), znodeCommand(e),
			historyCommand(e), diffCommand(e), othersCommand(e), zkdumpCommand(e), zkCommand(e)),
		inGroup(groupParticipate, electCommand(e)),
	)
}

func (e environment) hbaseCommands() []*cobra.Command {
	return []*cobra.Command{
		listCommand(e, &cobra.Command{
			Use: "tables", Short: "The tables with their states, regions, sizes and requests",
			Long: `Shows each table's state, its open regions, their size, and the rows that they read and write per
second. It also names the busiest region.`,
			Example: `  hquorum tables
  hquorum tables -o json | jq -r '.rows[] | select(.state != "ENABLED") | .name'`,
		}, "/tables", showTables),
		replicationCommand(e),
		listCommand(e, &cobra.Command{
			Use: "masters", Short: "The active master, its backups, and earlier masters",
			Long: "Shows the active master, the backup masters, and which masters were active before.",
			Example: `  hquorum masters
  hquorum masters -o json | jq -r .active.server`,
		}, "/master", showMasters),
		listCommand(e, &cobra.Command{
			Use: "meta", Short: "The servers of hbase:meta and its replicas",
			Long: "Shows which region servers have hbase:meta and its replicas.",
			Example: `  hquorum meta
  hquorum meta -o json | jq -r '.rows[0].server'`,
		}, "/meta", showMeta),
		locateCommand(e),
		schemaCommand(e),
		listCommand(e, &cobra.Command{
			Use: "namespaces", Short: "The namespaces",
			Long:    "Lists the namespaces of HBase's tables.",
			Example: `  hquorum namespaces`,
		}, "/namespaces", showNamespaces),
		listCommand(e, &cobra.Command{
			Use: "procedures", Short: "The master's procedures, snapshots and flushes in progress",
			Long:    "Shows the master's unfinished procedures, and the snapshots and flushes in progress.",
			Example: `  hquorum procedures`,
		}, "/procedures", showProcedures),
		listCommand(e, &cobra.Command{
			Use: "switches", Short: "Balancer, normalizer, split, merge: on or off",
			Long: "Shows whether the balancer, the normalizer, splits and merges are switched on.",
			Example: `  hquorum switches
  hquorum switches -o yaml`,
		}, "/switches", showSwitches),
		eventsCommand(e),
	}
}

func serversCommand(e environment) *cobra.Command {
	var dead bool
	cmd := &cobra.Command{
		Use: "rs [NAME]", Short: "Show the region servers and their load, or which left and why",
		Args: cobra.MaximumNArgs(1),
		Long: `Shows the live region servers with their regions, and the rows that they read and write per
second. With the NAME of one, as host or host:port, it lists that server's regions, the busiest
first.

--dead shows masters and region servers that left, the latest first, and why:
  crashed          its process died, and hquorum noticed at once (JSON: expired, and crashed)
  session expired  it was silent for longer than its timeout (expired)
  exited           it closed its session or deleted its own znode (closed, withdrawn)
  aborted          it exited, and reported a fatal error to the master (exit: aborted)
  stopped          it exited, and the master has no such report (exit: stopped)
  znode deleted    another client deleted its znode (deleted)
  lost with its hquorum server
                   that server died, and the session did not move in time (shim-died)
  unknown          the quorum does not tell the cause
To see which servers left from a machine without an hquorum server, use --admin or --zk-data.

Live servers have their full names (host,port,startcode), which hquorum rs drain takes.`,
		Example: `  hquorum rs
  hquorum rs rs7    # which of its regions is hot?
  hquorum rs --dead --admin http://127.0.0.1:8080
  hquorum rs --dead --since 03:00 --until 03:40 --admin http://127.0.0.1:8080
  hquorum rs -o json | jq '.rows | length'`,
	}
	cmd.Flags().BoolVar(&dead, "dead", false, "show the masters and region servers that left, and why")
	o := &options{anyCluster: true, sinceDefault: "all that are known"}
	cmd.PreRun = func(_ *cobra.Command, args []string) {
		o.needsHistory, o.readings = dead, 1+len(args)
		if dead {
			o.probeTargets = func(payload.ServerName, bool) bool { return false }
		}
	}
	e.apiCommand(cmd, o, func(ctx context.Context, j *job, args []string) error {
		query := url.Values{}
		if err := j.addSince(query); err != nil {
			return err
		}
		switch {
		case dead && len(args) > 0:
			return errors.New("NAME is for a live server: leave out either NAME or --dead")
		case dead:
			return printList(ctx, j, "/dead", query, showDead)
		case j.since != "":
			return errors.New("--since needs --dead: it shows which servers left from then on")
		case len(args) > 0:
			return j.printRegions(ctx, args[0])
		}
		return printList(ctx, j, "/regionservers", nil, showServers)
	})
	cmd.AddCommand(registerCommand(e), drainCommand(e))
	return cmd
}

func replicationCommand(e environment) *cobra.Command {
	var orphans bool
	cmd := &cobra.Command{
		Use: "replication", Short: "The replication peers, and how far each is behind",
		Long: `Shows each peer's state, how far it is behind, and how many closed WALs wait for it. Then it lists
the queues of the region servers.`,
		Example: `  hquorum replication
  hquorum replication --orphans   # queues of peers that do not exist: their WALs are never deleted`,
	}
	cmd.Flags().BoolVar(&orphans, "orphans", false, "only queues of peers that do not exist")
	return e.apiCommand(cmd, &options{}, func(ctx context.Context, j *job, _ []string) error {
		if orphans {
			return printList(ctx, j, "/replication/orphans", nil, showOrphans)
		}
		return printList(ctx, j, "/replication", nil, showReplication)
	})
}

func sessionsCommand(e environment) *cobra.Command {
	var role string
	cmd := &cobra.Command{
		Use: "sessions", Short: "The connected clients, their roles, and when each was last heard from",
		Long: `Shows each session: its role in HBase, when the client was last heard from, when the session
expires if it stays silent, and its longest recent silence. A ZooKeeper shows less, and only if
4lw.commands.whitelist has cons and dump.`,
		Example: `  hquorum sessions
  hquorum sessions --role region-server --admin http://127.0.0.1:8080`,
	}
	cmd.Flags().StringVar(&role, "role", "", "show only this role: master, backup-master, region-server, tool or client")
	return e.apiCommand(cmd, &options{}, func(ctx context.Context, j *job, _ []string) error {
		query := url.Values{}
		if role != "" {
			query.Set("role", role)
		}
		return printResource(ctx, j, "/sessions", query, func(p *page, s *api.Sessions) {
			p.missing(s.Completeness)
			showSessions(p, s.Rows)
			j.noteOwnIncluded("session")
		})
	})
}

func watchesCommand(e environment) *cobra.Command {
	var session string
	cmd := &cobra.Command{
		Use: "watches [PATH]", Short: "The watches: how many, on which znodes, by which clients",
		Long: `Counts the watches by znode and by session. With PATH, it lists the sessions that watch that path,
also by a recursive watch above it. With --session, it lists the paths that a session watches.`,
		Example: `  hquorum watches
  hquorum watches /hbase/master
  hquorum watches --session 0x100000a5
  hquorum watches -o json | jq .total`,
		Args: cobra.MaximumNArgs(1),
	}
	cmd.Flags().StringVar(&session, "session", "", "list the watches of the session with this ID")
	return e.apiCommand(cmd, &options{}, func(ctx context.Context, j *job, args []string) error {
		if len(args) > 0 || session != "" {
			return printResource(ctx, j, "/watchers", url.Values{"path": args, "session": {session}}, showWatchers)
		}
		return printResource(ctx, j, "/watches", nil, func(p *page, w *api.Watches) {
			p.missing(w.Completeness)
			showWatches(p, &w.Watches.Watches)
			j.noteOwnIncluded("watches")
		})
	})
}

// noteOwnIncluded notes that a list includes the command's own session or watches, if the command has a session.
func (j *job) noteOwnIncluded(own string) {
	if j.admin == "" && !j.files.Given() {
		j.note("This command's own %s included.", own)
	}
}

func zkdumpCommand(e environment) *cobra.Command {
	return e.apiCommand(&cobra.Command{
		Use: "zkdump", Short: "The text that HBase's own zkdump prints",
		Long:    "Prints the text of HBase's own zkdump, as on the master's zk.jsp. It works without a live master too.",
		Example: `  hquorum zkdump`,
	}, &options{}, func(ctx context.Context, j *job, _ []string) error {
		body, err := j.getClusterResource(ctx, "/zkdump", nil)
		if err != nil {
			return err
		}
		if j.output == asTable {
			_, err = j.w.Write(body)
			return err
		}
		if body, err = json.Marshal(map[string]string{"text": string(body)}); err != nil {
			return err
		}
		return j.output.write(j.w, body)
	})
}

func othersCommand(e environment) *cobra.Command {
	return e.apiCommand(&cobra.Command{
		Use: "others", Short: "Other applications on this quorum, such as Kafka, and their leaders",
		Long: `Shows the other applications that keep data in the quorum, with their leaders and live members:
Kafka, Solr, BookKeeper, Flink, Patroni, and the NameNodes and ResourceManagers of Hadoop.`,
		Example: `  hquorum others
  hquorum others -o json | jq -r '.rows[] | select(.problem) | .program'`,
	}, &options{anyCluster: true}, func(ctx context.Context, j *job, _ []string) error {
		return printResource(ctx, j, "/others", nil, func(p *page, others *api.Others) {
			t := newTable("APPLICATION", "ZNODE", "LEADER", "MEMBERS", "PROBLEM")
			for _, o := range others.Rows {
				leader := o.Leader
				switch {
				case leader != "":
					leader = o.Office + " " + leader
				case o.Hidden:
					leader = "hidden by ACLs (--zk-auth)"
				}
				t.row(o.Program, o.Path, leader, strings.Join(o.Members, " "), cell{o.Problem, red})
			}
			p.printOr(t, "no znodes of a known application; hquorum sessions shows all clients")
			if others.Note != "" {
				p.note("%s.", others.Note)
			}
			if others.Unsearched > 0 {
				p.note("There are too many znodes: %d of them were not searched.", others.Unsearched)
			}
		})
	})
}
