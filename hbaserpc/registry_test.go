package hbaserpc

import (
	"bytes"
	"context"
	"errors"
	"io"
	"net"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// place is a cluster that never changes, or that cannot be asked.
type place struct{ err error }

var (
	first  = payload.ServerName{Host: "a", Port: 16000, StartCode: 1}
	second = payload.ServerName{Host: "b", Port: 16000, StartCode: 2}
)

func (p place) ClusterID(context.Context) (string, error) { return "id", p.err }
func (p place) Masters(context.Context) ([]MasterEntry, error) {
	return []MasterEntry{{Server: first}, {Server: second, Active: true}}, p.err
}
func (p place) Meta(context.Context) ([]RegionLocation, error) {
	return []RegionLocation{{Region: MetaInfo, Server: first, Sequence: 3}}, p.err
}
func (p place) BootstrapNodes(context.Context) ([]payload.ServerName, error) {
	return []payload.ServerName{first, second}, p.err
}

func TestRegistry(t *testing.T) {
	for _, away := range []error{nil, errors.New("the quorum is away")} {
		s := NewServer(ServerOptions{})
		HandleRegistry(s, place{away})
		addr, c := serve(t, s), client(t, Options{})
		var (
			id      getClusterIDResponse
			active  getActiveMasterResponse
			masters getMastersResponse
			meta    getMetaRegionLocationsResponse
			nodes   getBootstrapNodesResponse
		)
		for method, out := range map[string]Message{
			"GetClusterId": &id, "GetActiveMaster": &active, "GetMasters": &masters, "GetMetaRegionLocations": &meta, "GetBootstrapNodes": &nodes,
		} {
			if _, err := c.Call(t.Context(), addr, ClientMetaService, method, &Empty{}, nil, out); (err == nil) != (away == nil) || err != nil && !Passing(err) {
				t.Errorf("%s: %v", method, err)
			}
		}
		n, err := net.Dial("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		if _, err = n.Write([]byte(registryPreamble)); err != nil {
			t.Fatal(err)
		}
		b, err := io.ReadAll(n) // then it is over
		if err != nil {
			t.Fatal(err)
		}
		if err := n.Close(); err != nil {
			t.Fatal(err)
		}
		if away != nil {
			if !bytes.Contains(b, []byte("the quorum is away")) {
				t.Errorf("%q", b)
			}
			continue
		}
		if string(b) != "\x00\x00\x00\x0c"+"\x06\x08\xff\xff\xff\xff\x0f"+"\x04\x0a\x02id" {
			t.Errorf("%q", b)
		}
		if id.ID != "id" || active.Server != second || len(masters.Masters) != 2 || !masters.Masters[1].Active || len(nodes.Servers) != 2 {
			t.Error(id, active, masters, nodes)
		}
		if len(meta.Locations) != 1 || meta.Locations[0].Region.Encoded() != "1588230740" || meta.Locations[0].Server != first || meta.Locations[0].Sequence != 3 {
			t.Errorf("%+v", meta)
		}
	}
}
