package machines

import (
	"context"
	"fmt"
	"net"
	"path"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/hbaserpc"
)

func masterReaches(r *round) {
	r.startMaster(r.workers[0])
	r.struck = time.Now()
	r.cut(r.workers[:1], r.hosts...)
	r.wantSaid("the active master still hears from it", "doctor")
	r.until(outlast)
	r.vanish(r.workers[0])
	r.wantEnded(timeout/2, r.workers[0]) // the members ask the master only every few seconds
}

// startMaster makes this process the active master. It has a new report from p whenever it can reach p's port.
func (r *round) startMaster(p *server) {
	self := payload.ServerName{Host: r.lab.IP, Port: 16000, StartCode: 1}
	name, nameErr := payload.ParseServerName(path.Base(znodeOf(p.IP, firstPort)))
	l, err := net.Listen("tcp", fmt.Sprint(self.Host, ":", self.Port))
	r.must(nameErr, err)
	master := hbaserpc.NewServer(hbaserpc.ServerOptions{WriteTimeout: time.Hour}) // keeps idle connections open
	r.Cleanup(master.Close)
	var reported atomic.Int64
	type request = hbaserpc.GetClusterStatusRequest
	hbaserpc.Handle(master, hbaserpc.MasterService, "GetClusterStatus",
		func(context.Context, *hbaserpc.Call, *request) (hbaserpc.Message, []hbaserpc.Cell, error) {
			if c, err := net.DialTimeout("tcp", fmt.Sprint(p.IP, ":", firstPort), time.Second); err == nil {
				reported.Store(time.Now().UnixMilli())
				c.Close()
			}
			live := []hbaserpc.LiveServer{{Server: name, ReportEnd: reported.Load()}}
			return &hbaserpc.GetClusterStatusResponse{Status: hbaserpc.ClusterStatus{Live: live}}, nil, nil
		})
	go func() { _ = master.Serve(l) }()
	data := payload.Encode("master", payload.Master{Server: self})
	_, err = r.client.Create("/hbase/master", data, zk.FlagEphemeral, zk.WorldACL(zk.PermAll))
	r.must(err)
}
