package cli

import (
	"errors"
	"fmt"
	"net"
	"os"
	"runtime"
	"slices"
	"strings"
	"syscall"

	"github.com/rs/zerolog"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/hquorum/hquorum/internal/backend"
	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/internal/base/version"
	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/member/peers"
	"github.com/hquorum/hquorum/internal/server"
)

// serveCommand returns serve. It also accepts the options of join, because it replaces that command after a move.
func serveCommand() *cobra.Command {
	j, hidden := &joinFlags{}, pflag.NewFlagSet("", pflag.ContinueOnError)
	cmd := (&serveFlags{join: j}).command()
	j.register(hidden)
	hidden.VisitAll(func(f *pflag.Flag) { f.Hidden = true })
	cmd.Flags().AddFlagSet(hidden)
	return cmd
}

// serveFlags holds the flags of serve and join.
type serveFlags struct {
	join         *joinFlags
	joins        bool // the server starts as a copy of a ZooKeeper
	options      config.Options
	file, zooCfg string
	printConfig  bool
	check        bool
}

// command returns the command with its flags.
func (s *serveFlags) command() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "serve",
		Short: "Run an hquorum server",
		Long: `Serves ZooKeeper clients. The data is in an embedded etcd, or in your own (--etcd-endpoints).

A value is taken from the first of: the flag, the environment (HQUORUM_DATA_DIR for
--data-dir, and so on), the file of --config, the file of --zoo-cfg, the default.

Write times as 90s, 5m, 7d or in milliseconds, and sizes as 8GiB, 500MB or in bytes. A time that is
implausible without a unit is refused. Separate the items of a list with commas.

To stop the server, send SIGTERM or press Ctrl-C. It accepts no new connections, finishes the
requests in progress and exits. Clients keep their sessions if the server restarts in time. A
second signal skips the wait. The server also stops when its terminal closes. Any other SIGHUP
does nothing: the server reads renewed certificates and keytabs by itself.`,
		Example: `  hquorum serve
  hquorum serve --listen 10.0.0.5:2181 --data-dir /var/lib/hquorum --admin-listen 127.0.0.1:8080
  hquorum serve --members zk1,zk2,zk3 --secret-file /etc/hquorum/secret --data-dir /var/lib/hquorum
  hquorum serve --config /etc/hquorum/hquorum.yaml
  hquorum serve --zoo-cfg /etc/zookeeper/conf/zoo.cfg --data-dir /var/lib/hquorum
  hquorum serve --etcd-endpoints etcd1:2379,etcd2:2379 --etcd-cacert ca.pem --prefix /hbase-quorum/
  hquorum serve --config /etc/hquorum/hquorum.yaml --check
  hquorum serve --max-client-cnxns 0 --print-config > hquorum.yaml`,
		Args:             cobra.NoArgs,
		PersistentPreRun: func(*cobra.Command, []string) {}, // serve logs the warnings itself
		RunE:             func(cmd *cobra.Command, _ []string) error { return s.run(cmd) },
	}
	flags := cmd.Flags()
	flags.SortFlags = false
	s.options.Register(flags)
	flags.StringVar(&s.file, "config", "", "YAML file with the options as keys")
	flags.StringVar(&s.zooCfg, "zoo-cfg", "", "zoo.cfg of a ZooKeeper, or an hbase-site.xml, to use its settings")
	flags.BoolVar(&s.check, "check", false, "check the configuration and all files that it names, show where each value comes from, and exit")
	flags.BoolVar(&s.printConfig, "print-config", false, "print the effective configuration as YAML for --config, without secrets, and exit")
	cmd.MarkFlagsMutuallyExclusive("check", "print-config")
	return cmd
}

// run reads the configuration, and then prints it, checks it, or serves.
func (s *serveFlags) run(cmd *cobra.Command) error {
	sources := config.Sources{File: s.file, ZooCfg: s.zooCfg, Getenv: lookupKnown}
	found, err := sources.Fill(cmd.Flags())
	if err != nil {
		return err
	}
	found.Warnings = append(found.Warnings, misspelt(os.Environ())...)
	if s.joins, err = s.join.resolveServers(cmd.Flags(), &s.options, found.Ensemble); err != nil {
		return err
	}
	if err := s.options.Check(); err != nil {
		return err
	}
	if err := refuseAlone(s.zooCfg, found, &s.options); err != nil {
		return err
	}
	image, err := s.options.CheckImage(input.LookupEnv)
	if err != nil {
		return err
	}
	found.Warnings = append(found.Warnings, image...)
	if s.printConfig {
		found.Warnings = append(found.Warnings, found.CompareSessions(s.options)...)
		return printEffective(cmd, s.options, s.settings(cmd), found.Warnings)
	}
	if err := s.options.CheckDir(); err != nil {
		return err
	}
	if !sameDir(s.file, installedService.File) { // the service itself may have the default directory
		if err := installedService.CheckBeside(&s.options); err != nil {
			return err
		}
	}
	if s.check {
		return checkStart(cmd, s.options, found)
	}
	return s.serve(cmd, found.Warnings)
}

// serve runs the server until it is stopped.
func (s *serveFlags) serve(cmd *cobra.Command, warnings []string) error {
	log, flush := startLog(cmd, s.options)
	defer flush()
	for _, w := range warnings {
		log.Warn().Msg(w)
	}
	event := log.Info().Str("version", version.Number)
	for _, s := range config.Effective(cmd.Flags()) {
		if !s.Default {
			event = event.Str(s.Name, s.Value)
		}
	}
	event.Msg("starting hquorum; effective configuration, without defaults")
	if !s.joins && cmd.Flags().Changed("zk") {
		log.Info().Msg("--zk is for `hquorum join`: this command copies nothing, and serves its own data")
	}
	server.TuneGC(os.LookupEnv)
	if !s.options.Pprof {
		runtime.MemProfileRate = 0 // nobody can read the heap profile, and sampling for it costs CPU
	}
	o := server.Options{Config: s.options, Log: log}
	o.HBase, o.HBaseProblem = serverHBaseOptions(input.LookupEnv, log)
	var err error
	if s.joins {
		if o.Join, err = s.join.newCopy(); err != nil {
			return err
		}
	}
	if err = server.Run(cmd.Context(), o); errors.Is(err, backend.ErrRestart) {
		log.Error().Msg(err.Error())
		flush()
		return errors.Join(err, restart())
	}
	return err
}

// restart replaces this process with a new one of the same command, which needs no supervisor.
func restart() error {
	program, err := os.Executable()
	if err != nil {
		return err
	}
	return syscall.Exec(program, os.Args, os.Environ()) //nolint:gosec // it is this program
}

// settings returns the options for --print-config, including any that describe the ZooKeeper to copy.
func (s *serveFlags) settings(cmd *cobra.Command) []config.Setting {
	all := config.Effective(cmd.Flags())
	cmd.Flags().Visit(func(f *pflag.Flag) {
		about := strings.HasPrefix(f.Name, "quorum-") || strings.HasPrefix(f.Name, "zk-") && f.Name != "zk-auth"
		if about && s.joins {
			all = append(all, config.Setting{Name: f.Name, Value: f.Value.String()})
		}
	})
	return all
}

// refuseAlone returns an error if a single server would start from the zoo.cfg of an ensemble. Each such server would
// be a separate quorum, and HBase would switch between them.
func refuseAlone(zooCfg string, found config.Found, o *config.Options) error {
	if found.Servers < 2 || !o.Alone() {
		return nil
	}
	return fmt.Errorf("%s: %s names %d servers, but this one would run alone, without the others: give all of them "+
		"the same --secret-file (from `hquorum secret`), or set --etcd-endpoints; "+
		"for a single server, remove the others from the file", zooCfg, found.ServersKey, found.Servers)
}

// printEffective prints a file for --config on stdout, and warnings about what it lacks on stderr.
func printEffective(cmd *cobra.Command, o config.Options, effective []config.Setting, warnings []string) error {
	if o.CheckDir() != nil {
		i := slices.IndexFunc(effective, func(s config.Setting) bool { return s.Name == "data-dir" })
		effective[i].Value = ""
		warnings = append(warnings, fmt.Sprintf("data-dir is left empty, because %s belongs to the ZooKeeper: "+
			"set a directory for hquorum in the file, or add --data-dir to this command", o.DataDir))
	}
	for _, address := range slices.Concat(o.Listen, o.TLS.Listen) {
		if host, port, _ := net.SplitHostPort(address); len(o.Member.List) > 1 && host != "" && !net.ParseIP(host).IsUnspecified() {
			warnings = append(warnings, fmt.Sprintf("%s is an address of this machine: to use the file on all members, "+
				"change it to :%s", address, port))
		}
	}
	members, _ := peers.ParseList(o.Member.List) // Check has validated it
	local := func(e peers.Entry) bool {
		return net.ParseIP(e.Host).IsLoopback() || strings.HasPrefix(strings.ToLower(e.Host)+".", "localhost.")
	}
	if i := slices.IndexFunc(members, local); i >= 0 && len(members) > 1 {
		warnings = append(warnings, fmt.Sprintf("members has %s, which other machines cannot reach: unless all "+
			"members run on this machine, replace it with this machine's name throughout the file", members[i].Host))
	}
	text, left, err := config.YAML(effective)
	if err != nil {
		return err
	}
	for _, name := range left {
		warnings = append(warnings, fmt.Sprintf("%s is left out because it is secret: add it to the file yourself, or set %s", name, input.EnvName(name)))
	}
	for _, w := range warnings {
		cmd.PrintErrln("hquorum:", w)
	}
	_, err = cmd.OutOrStdout().Write(text)
	return err
}

// checkStart reads everything that a start would read, but opens no port and writes nothing. It prints the origin of
// each value that is not the default.
func checkStart(cmd *cobra.Command, o config.Options, found config.Found) error {
	for _, w := range found.Warnings {
		cmd.PrintErrln("hquorum: warning:", w)
	}
	log := newLog(os.Stderr, o).Level(zerolog.WarnLevel)
	if err := server.Check(o, log); err != nil {
		return err
	}
	serverHBaseOptions(input.LookupEnv, log) // for its warning
	err := printRows(cmd.OutOrStdout(), func(row func(...any)) {
		row("OPTION", "VALUE", "FROM")
		for _, s := range config.Effective(cmd.Flags()) {
			if from := found.Origins[s.Name]; from != "" {
				row(s.Name, fmt.Sprintf("%q", s.Value), from)
			}
		}
	})
	cmd.PrintErrln("hquorum: the configuration can be used. Nothing was started; to check the disk or the etcd too, run hquorum check-backend")
	return err
}
