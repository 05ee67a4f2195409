package peer

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/hquorum/hquorum/test/harness/lab"
)

// HBaseVersion is an HBase whose jars maven/hbase-<version>/pom.xml names.
type HBaseVersion string

// The versions that are tested.
const (
	HBase17 HBaseVersion = "1.7.2" // Unawaited only
	HBase22 HBaseVersion = "2.2.3"
	HBase24 HBaseVersion = "2.4.18"
	HBase25 HBaseVersion = "2.5.13"
	HBase26 HBaseVersion = "2.6.4"
	HBase30 HBaseVersion = "3.0.0-alpha-4"
)

// HBaseOptions configure StartHBase.
type HBaseOptions struct {
	Version        HBaseVersion
	Quorum         string            // host:port[,host:port], given to HBase as hbase.zookeeper.quorum
	Masters        int               // 0 is 1; the first to start becomes active, the others are backups
	RegionServers  int               // 0 is 1
	SessionTimeout time.Duration     // 0 is 10 s; HBase's own default is 90 s
	Dir            string            // root directory, configuration and logs, kept; "" is temporary
	Properties     map[string]string // further properties of hbase-site.xml
	Unawaited      bool              // return when the processes run, without asking HBase's client, which must be 2.x or 3.x
	Progress       Progress
	// Unstarted means that only the configuration is written. The caller starts the servers.
	Unstarted bool
	// DefaultRegistry has clients of HBase 3 ask the first master instead of the quorum, as they do by default.
	DefaultRegistry bool
	// OnlyProperties leaves every property that is not in Properties at HBase's default.
	OnlyProperties bool
	// Machines says where the servers run, in the order of their start. The default is loopback.
	Machines []*lab.Machine
	// Ports are those of the servers, in the order of their start. The default is free ones.
	Ports []int
	// Enter is a prefix of the commands of all servers and of the Driver, such as that of a lab.Machine.
	Enter []string
}

// Role is what an HBase process is.
type Role string

// The two roles.
const (
	Master       Role = "master"
	RegionServer Role = "regionserver"
)

// HBaseServer is one master or region server.
type HBaseServer struct {
	*Process
	Role Role
	Port int // of its RPC, by which the cluster's status names it
}

// HBase is a cluster: its processes, dead ones included, in the order of their start.
type HBase struct {
	Dir       string
	Servers   []*HBaseServer
	options   HBaseOptions
	classpath string
	classes   classArchive
	driver    *Driver
}

// StartHBase fetches HBase where needed, starts its masters and region servers, and waits until the master is
// initialised and every server has reported. It waits for as long as HBase makes progress. ctx bounds the start only.
func StartHBase(ctx context.Context, options HBaseOptions) (*HBase, error) {
	options.Masters, options.RegionServers = cmp.Or(options.Masters, 1), cmp.Or(options.RegionServers, 1)
	options.SessionTimeout = cmp.Or(options.SessionTimeout, 10*time.Second)
	classpath, err := Classpath(ctx, "hbase-"+string(options.Version), options.Progress)
	if err != nil {
		return nil, err
	}
	h := &HBase{Dir: options.Dir, options: options, classpath: classpath}
	if h.Dir == "" {
		if h.Dir, err = os.MkdirTemp("", "hquorum-hbase-"); err != nil {
			return nil, err
		}
	}
	if h.classes, err = openClassArchive(ctx, classpath, h.Dir); err != nil {
		return nil, err
	}
	firstMaster, err := h.nextPort()
	if err != nil {
		return nil, err
	}
	if err := options.writeConfig(h.Dir, firstMaster); err != nil {
		return nil, err
	}
	if options.Unstarted {
		return h, nil
	}
	err = whileProgressing(ctx, h.Dir, options.Progress, func(ctx context.Context) error {
		return h.startAll(ctx, firstMaster)
	})
	if err == nil && !options.Unawaited {
		err = h.classes.write(ctx, options.Progress)
	}
	if err != nil {
		return nil, errors.Join(err, h.KillAll())
	}
	return h, nil
}

func (h *HBase) startAll(ctx context.Context, firstMaster int) error {
	first, err := h.StartAt(Master, firstMaster)
	if err != nil {
		return err
	}
	// A region server of HBase 3 that connects before the parent znode exists never learns where hbase:meta is.
	if h.options.Version == HBase30 {
		active := func() bool { return first.Said("Registered as active master") }
		if err := first.awaitReady(ctx, noLimit, active); err != nil {
			return err
		}
	}
	for range h.options.Masters - 1 {
		if _, err := h.Start(Master); err != nil {
			return err
		}
	}
	for range h.options.RegionServers {
		if _, err := h.Start(RegionServer); err != nil {
			return err
		}
	}
	if h.options.Unawaited {
		return nil
	}
	// HBase's client gives up on the master after two minutes, so AwaitInitialised is repeated, too.
	return h.AwaitStatus(ctx, noLimit, "all servers, and an initialised master", func(s Status) bool {
		return s.Active != "" && len(s.Backups) == h.options.Masters-1 &&
			len(s.RegionServers) == h.options.RegionServers && h.driver.AwaitInitialised(ctx) == nil
	})
}

// Options returns those with which the cluster was started.
func (h *HBase) Options() HBaseOptions { return h.options }

// Start starts one more server and does not wait for it to join.
func (h *HBase) Start(role Role) (*HBaseServer, error) {
	port, err := h.nextPort()
	if err != nil {
		return nil, err
	}
	return h.StartAt(role, port)
}

func (h *HBase) nextPort() (int, error) {
	if n := len(h.Servers); n < len(h.options.Ports) {
		return h.options.Ports[n], nil
	}
	return FreePort()
}

// StartAt is Start on a port, with some properties of its own, name=value.
func (h *HBase) StartAt(role Role, port int, properties ...string) (*HBaseServer, error) {
	class := "org.apache.hadoop.hbase.master.HMaster"
	if role == RegionServer {
		class = "org.apache.hadoop.hbase.regionserver.HRegionServer"
	}
	command := h.Java(384, class, fmt.Sprintf("-Dhbase.%s.port=%d", role, port), "start")
	if n := len(h.Servers); n < len(h.options.Machines) {
		m := h.options.Machines[n]
		command = slices.Concat(m.Enter, command)
		for _, key := range []string{"hbase.%s.ipc.address", "hbase.%s.hostname", "hbase.unsafe.%s.hostname"} {
			properties = append(properties, fmt.Sprintf(key, role)+"="+m.IP)
		}
	}
	for _, property := range properties {
		command = slices.Insert(command, len(command)-1, "-D"+property)
	}
	name := fmt.Sprintf("%s-%d", role, port)
	process, err := startProcess("HBase "+string(h.options.Version)+" "+name, filepath.Join(h.Dir, name+".log"), h.Dir, nil, command...)
	if err != nil {
		return nil, err
	}
	server := &HBaseServer{Process: process, Role: role, Port: port}
	h.Servers = append(h.Servers, server)
	return server, nil
}

// Java is the command that runs a main class with the cluster's configuration and jars.
func (h *HBase) Java(heapMB int, class string, args ...string) []string {
	classpath := h.classpath + ":" + filepath.Join(h.Dir, "conf")
	command := slices.Concat(h.options.Enter, []string{"java"}, javaFlags(heapMB), h.classes.flags())
	return append(append(command, "-cp", classpath, class), args...)
}

// Alive returns the servers whose processes have not ended.
func (h *HBase) Alive() []*HBaseServer {
	return slices.DeleteFunc(slices.Clone(h.Servers), func(s *HBaseServer) bool { return !s.Alive() })
}

// AwaitStatus polls the cluster's status every 200 ms until reached is true, a server or the client has died, or
// limit has passed.
func (h *HBase) AwaitStatus(ctx context.Context, limit time.Duration, what string, reached func(Status) bool) error {
	driver, err := h.Driver(ctx)
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	watched := []*Process{driver.Process}
	for _, server := range h.Alive() {
		watched = append(watched, server.Process)
	}
	tick := time.NewTicker(200 * time.Millisecond)
	defer tick.Stop()
	var last Status
	for {
		asked, cancelAsk := context.WithTimeout(ctx, 5*time.Second) // a client that waits for a master answers late
		if last, err = driver.Status(asked); err == nil && reached(last) {
			cancelAsk()
			return nil
		}
		cancelAsk()
		for _, process := range watched {
			if !process.Alive() {
				return fmt.Errorf("%s ended while waiting for %s: %s", process.Name, what, process.Death())
			}
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("waited in vain for %s (last status %+v, logs in %s): %w", what, last, h.Dir,
				errors.Join(ctx.Err(), err))
		case <-tick.C:
		}
	}
}

// AwaitRecovery waits until the master has moved the regions of every dead region server. A test calls it before it
// kills the master, if it needs the backup to finish starting: the backup of HBase 2.2 loses the report of a region
// that opens during the takeover, and then waits for that region for ever. It does so on ZooKeeper, too.
func (h *HBase) AwaitRecovery(ctx context.Context, limit time.Duration) error {
	pending := func(server *HBaseServer) bool {
		line := fmt.Sprintf("removed crashed server localhost,%d,", server.Port)
		recovered := func(m *HBaseServer) bool { return m.Role == Master && m.Said(line) }
		return server.Role == RegionServer && !server.Alive() && !slices.ContainsFunc(h.Servers, recovered)
	}
	return h.AwaitStatus(ctx, limit, "the recovery of the dead region servers", func(Status) bool {
		return !slices.ContainsFunc(h.Servers, pending)
	})
}

// ByName returns the server that a status names, which is "<host>,<port>,<start code>".
func (h *HBase) ByName(name string) (*HBaseServer, error) {
	for _, server := range h.Servers {
		if server.Alive() && strings.Contains(name, fmt.Sprintf(",%d,", server.Port)) {
			return server, nil
		}
	}
	return nil, fmt.Errorf("no live server is called %q", name)
}

// Shutdown asks the master to shut the cluster down, as an operator does, and waits at most limit until every process
// has ended by itself. Processes that have not are named in the error and stay for a look; KillAll ends them.
func (h *HBase) Shutdown(ctx context.Context, limit time.Duration) error {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	driver, err := h.Driver(ctx)
	if err != nil {
		return err
	}
	if err := driver.Shutdown(ctx); err != nil {
		return err
	}
	deadline, _ := ctx.Deadline()
	var problems []error
	for _, server := range h.Alive() {
		if err := server.Wait(time.Until(deadline)); err != nil {
			problems = append(problems, fmt.Errorf("orderly shutdown: %w; %s", err, server.Death()))
		}
	}
	return errors.Join(problems...)
}

// KillAll ends every process with kill -9 and removes a temporary directory. It may follow Shutdown.
func (h *HBase) KillAll() error {
	var problems []error
	if h.driver != nil {
		problems = append(problems, h.driver.Close())
	}
	for _, server := range h.Servers {
		problems = append(problems, server.Kill())
	}
	if h.options.Dir == "" {
		problems = append(problems, os.RemoveAll(h.Dir))
	}
	return errors.Join(problems...)
}
