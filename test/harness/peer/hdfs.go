package peer

import (
	"context"
	"errors"
	"maps"
	"net"
	"path/filepath"
	"strconv"
	"time"

	"github.com/hquorum/hquorum/test/harness/lab"
)

// HDFS is a NameNode and a DataNode on loopback.
type HDFS struct {
	address   string // of the NameNode
	dir       string
	processes []*Process
}

// StartHDFS formats a file system in dir, starts it, and waits until it accepts files. The logs go
// to dir too. ctx bounds only the start.
func StartHDFS(ctx context.Context, dir string, progress Progress) (*HDFS, error) {
	port, err := FreePort()
	if err != nil {
		return nil, err
	}
	h, conf := &HDFS{address: loopback(port), dir: dir}, filepath.Join(dir, "conf")
	if err := h.writeConfig(dir, conf); err != nil {
		return nil, err
	}
	p, err := h.start(ctx, progress, "format", hdfsClasses[NameNode], "-format", "-force", "-nonInteractive")
	if err == nil {
		err = p.Wait(2 * time.Minute)
	}
	if err == nil {
		err = errors.Join(h.Start(ctx, NameNode), h.Start(ctx, DataNode))
	}
	if p := h.Daemon(DataNode); err == nil {
		err = p.awaitReady(ctx, 2*time.Minute, func() bool { return p.Said("successfully registered with NN") })
	}
	if err != nil {
		return nil, errors.Join(err, h.Kill())
	}
	return h, nil
}

// HDFSDaemon is one of the two processes of an HDFS.
type HDFSDaemon string

// The daemons.
const (
	NameNode HDFSDaemon = "namenode"
	DataNode HDFSDaemon = "datanode"
)

var hdfsClasses = map[HDFSDaemon]string{
	NameNode: "org.apache.hadoop.hdfs.server.namenode.NameNode",
	DataNode: "org.apache.hadoop.hdfs.server.datanode.DataNode",
}

// Start starts a daemon that does not run, and does not wait for it.
func (h *HDFS) Start(ctx context.Context, d HDFSDaemon) error {
	_, err := h.start(ctx, nil, string(d), hdfsClasses[d])
	return err
}

// Daemon returns the latest process of a daemon.
func (h *HDFS) Daemon(d HDFSDaemon) (latest *Process) {
	for _, p := range h.processes {
		if p.Name == string(d) {
			latest = p
		}
	}
	return latest
}

func (h *HDFS) start(ctx context.Context, progress Progress, name string, args ...string) (*Process, error) {
	program := Program{Jars: "hadoop", Before: filepath.Join(h.dir, "conf"), Dir: h.dir, Name: name, HeapMB: 256}
	p, err := program.Start(ctx, progress, args...)
	if err == nil {
		h.processes = append(h.processes, p)
	}
	return p, err
}

func (h *HDFS) writeConfig(dir, conf string) error {
	for _, app := range []string{"hdfs", "datanode"} { // the jars come without their web pages
		if err := writeWebApp(filepath.Join(conf, "webapps", app)); err != nil {
			return err
		}
	}
	if err := writeSite(conf, "core-site.xml", nil); err != nil { // the commands require this file
		return err
	}
	const anyPort = "127.0.0.1:0"
	return writeSite(conf, "hdfs-site.xml", map[string]string{
		"fs.defaultFS":              "hdfs://" + h.address,
		"hadoop.tmp.dir":            filepath.Join(dir, "data"),
		"dfs.permissions.enabled":   "false",
		"dfs.namenode.http-address": anyPort,
		"dfs.datanode.address":      anyPort,
		"dfs.datanode.http.address": anyPort,
		"dfs.datanode.ipc.address":  anyPort,
	})
}

// HBaseProperties returns the properties that make HBase keep its files, including its WALs, in a
// folder of this file system.
func (h *HDFS) HBaseProperties(folder string) map[string]string {
	return map[string]string{
		"hbase.rootdir":                          "hdfs://" + h.address + "/" + folder,
		"hbase.unsafe.stream.capability.enforce": "true",
		"dfs.replication":                        "1",
	}
}

// The classes of `hdfs dfs` and `hdfs dfsadmin`.
const (
	FsShell  = "org.apache.hadoop.fs.FsShell"
	DFSAdmin = "org.apache.hadoop.hdfs.tools.DFSAdmin"
)

// Run runs one of Hadoop's commands on this file system.
func (h *HDFS) Run(ctx context.Context, class string, args ...string) error {
	command := Program{Jars: "hadoop", Before: filepath.Join(h.dir, "conf"), Dir: h.dir, Name: "command", HeapMB: 128}
	p, err := command.Start(ctx, nil, append([]string{class, "-fs", "hdfs://" + h.address}, args...)...)
	if err != nil {
		return err
	}
	return p.Wait(time.Minute)
}

// Kill kills the NameNode and the DataNode.
func (h *HDFS) Kill() (err error) {
	for _, p := range h.processes {
		err = errors.Join(err, p.Kill())
	}
	return err
}

// StartHDFSOn is StartHDFS with the NameNode at an address of this machine, a DataNode on each of the given machines,
// and further properties. It also returns the DataNodes.
func StartHDFSOn(
	ctx context.Context, dir, ip string, machines []*lab.Machine, properties map[string]string,
) (_ *HDFS, dataNodes []*Process, err error) {
	port, err := FreePort()
	if err != nil {
		return nil, nil, err
	}
	h, conf := &HDFS{address: net.JoinHostPort(ip, strconv.Itoa(port)), dir: dir}, filepath.Join(dir, "conf")
	core := map[string]string{"dfs.namenode.datanode.registration.ip-hostname-check": "false"}
	maps.Copy(core, properties)
	start := func(name string, enter []string, class string, args ...string) (p *Process) {
		words := []string{"org.apache.hadoop.hdfs.server." + class}
		for key, value := range core {
			words = append(words, "-D"+key+"="+value)
		}
		if err == nil {
			program := Program{Jars: "hadoop", Before: conf, Dir: dir, Name: name, HeapMB: 256, Enter: enter}
			if p, err = program.Start(ctx, nil, append(words, args...)...); err == nil {
				h.processes = append(h.processes, p)
			}
		}
		return p
	}
	err = h.writeConfig(dir, conf)
	if p := start("format", nil, "namenode.NameNode", "-format", "-force", "-nonInteractive"); err == nil {
		err = p.Wait(2 * time.Minute)
	}
	start("namenode", nil, "namenode.NameNode")
	for n, m := range machines {
		name := "datanode-" + strconv.Itoa(n)
		dataNodes = append(dataNodes, start(name, m.Enter, "datanode.DataNode",
			"-Dhadoop.tmp.dir="+filepath.Join(dir, name), "-Ddfs.datanode.hostname="+m.IP,
			"-Ddfs.datanode.address="+m.IP+":0", "-Ddfs.datanode.ipc.address="+m.IP+":0"))
	}
	for _, p := range dataNodes {
		if err == nil {
			err = p.awaitReady(ctx, 4*time.Minute, func() bool { return p.Said("successfully registered with NN") })
		}
	}
	if err != nil {
		return nil, nil, errors.Join(err, h.Kill())
	}
	return h, dataNodes, nil
}
