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
