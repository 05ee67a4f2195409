package hbase

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestDoctorDistinguishesAbortFromStop stops and aborts region servers. To the quorum these look the same, because each
// server deletes its znode.
func TestDoctorDistinguishesAbortFromStop(t *testing.T) {
	suite.In(t, suite.Doctor)
	peer.ShareCores(t)
	for _, version := range []peer.HBaseVersion{peer.HBase26, peer.HBase22} {
		peer.RunSideBySide(t, string(version), func(t *testing.T) {
			options := peer.HBaseOptions{Version: version, Masters: 1, RegionServers: 1, SessionTimeout: usualTimeout}
			startWatchedCluster(t, options).checkDepartureCauses()
		})
	}
}

func (w *watchedCluster) checkDepartureCauses() {
	want := map[string][]string{}
	server, name := w.addRegionServer()
	w.terminate(server) // the first master has no web UI
	want[name] = []string{"exited", "see its log"}
	w.awaitDepartures(want)

	w.restartMasterWithWebUI()
	server, name = w.addRegionServer()
	w.terminate(server)
	want[name] = []string{"stopped", "reported no error"}
	w.awaitDepartures(want)

	// Only this server's WAL fails. A dead DataNode would end the master too, perhaps before it can be asked.
	region, _ := w.region(table)
	w.must(w.hdfs.Run(w.ctx, peer.DFSAdmin, "-setQuota", "1", "/hbase/WALs/"+region.Server))
	w.stage("begin-roll", region.Server)
	want[region.Server] = []string{"aborted", "in log roller; ", "quota"}
	w.awaitDepartures(want)
	w.log("%s", w.ask(w.views()[0], "status"))

	w.must(w.cluster.KillAll()) // so that the causes cannot be fetched from HBase again
	w.restartQuorum()
	w.awaitDepartures(want)
	got := w.ask(w.views()[2], "incident")
	if w.log("%s", got); !hasAll(strings.Join(strings.Fields(got), " "), want[region.Server]...) {
		w.t.Errorf("incident: got the text above; want %q in it", want[region.Server])
	}
}

// addRegionServer starts a region server, waits until it serves, and returns it with its full name.
func (w *watchedCluster) addRegionServer() (server *peer.HBaseServer, name string) {
	server, err := w.cluster.Start(peer.RegionServer)
	w.must(err)
	w.must(w.cluster.AwaitStatus(w.ctx, 2*spare, "another region server", func(s peer.Status) bool {
		for _, name = range s.RegionServers {
			if strings.Contains(name, fmt.Sprintf(",%d,", server.Port)) {
				return server.Said("Serving as")
			}
		}
		return false
	}))
	return server, name
}

// restartMasterWithWebUI replaces the master. The jars come without web pages, but /dump needs none.
func (w *watchedCluster) restartMasterWithWebUI() {
	port, err := peer.FreePort()
	w.must(err)
	webPort, err := peer.FreePort()
	w.must(err)
	w.killMaster()
	master, err := w.cluster.StartAt(peer.Master, port, fmt.Sprint("hbase.master.info.port=", webPort),
		"hbase.master.info.bindAddress=127.0.0.1", "hbase.regionserver.info.bindAddress=127.0.0.1")
	w.must(err)
	w.must(w.await(2*spare, "the new master", func(context.Context) (bool, error) {
		return master.Said("completed initialization"), nil
	}))
}

// restartQuorum kills all members, and starts them again.
func (w *watchedCluster) restartQuorum() {
	for _, m := range w.members {
		w.must(m.Kill())
	}
	for _, m := range w.members {
		w.must(m.Launch())
	}
	for _, m := range w.members {
		w.must(m.Ready(w.ctx, spare))
	}
}

// awaitDepartures waits until each member's `rs --dead` has a line for each server, with all the given parts.
func (w *watchedCluster) awaitDepartures(want map[string][]string) {
	w.t.Helper()
	for _, view := range w.views()[:len(w.members)] {
		w.must(w.await(2*spare, "the departures", func(context.Context) (bool, error) {
			got := w.ask(view, "rs", "--dead")
			for name, parts := range want {
				address := strings.Join(strings.Split(name, ",")[:2], ":")
				fits := func(line string) bool { return strings.HasPrefix(line, address) && hasAll(line, parts...) }
				if !slices.ContainsFunc(strings.Split(got, "\n"), fits) {
					time.Sleep(time.Second)
					return false, fmt.Errorf("rs --dead %s: got\n%s\nwant %s with %q", view, got, name, parts)
				}
			}
			return true, nil
		}))
	}
}
