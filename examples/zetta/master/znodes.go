package master

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"path"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

// announce makes the znodes that clients and tools of HBase expect of a cluster
// that is up: its id, which stays for ever, that it runs, and its namespaces.
func (r *reign) announce() error {
	var id [16]byte
	_, _ = rand.Read(id[:]) // never fails
	uuid := fmt.Sprintf("%x-%x-%x-%x-%x", id[:4], id[4:6], id[6:8], id[8:10], id[10:])
	for _, z := range []struct {
		name string
		data []byte
	}{
		{"hbaseid", r.encode(payload.ClusterID{ID: uuid})},
		{"running", r.encode(payload.NewClusterUp(time.Now()))},
		{"table", []byte{}},
		{"namespace", []byte{}},
		{"namespace/default", r.encode(payload.Namespace{Name: "default"})},
		{"namespace/hbase", r.encode(payload.Namespace{Name: "hbase"})},
	} {
		if err := r.createZnode(r.ctx, z.name, z.data); err != nil {
			return err
		}
	}
	return nil
}

// clusterID is what clients are told of it.
func (r *reign) clusterID(ctx context.Context) string {
	data, _, err := r.session.Get(ctx, r.path("hbaseid"))
	if err != nil {
		return ""
	}
	id, _ := payload.Decode("hbaseid", data).Message.(payload.ClusterID)
	return id.ID
}

// mirror writes a table's state to the quorum, as HBase 2.x does for clients of 1.x
// and for tools.
func (r *reign) mirror(ctx context.Context, t *table) error {
	r.mu.Lock()
	name, data := path.Join("table", t.Name().String()), r.encode(payload.Table{State: t.State})
	r.mu.Unlock()
	_, err := r.session.Set(ctx, r.path(name), data, -1)
	if errors.Is(err, zk.ErrNoNode) {
		err = r.createZnode(ctx, name, data)
	}
	return err
}

func (r *reign) unmirror(ctx context.Context, name payload.TableName) error {
	err := r.session.Delete(ctx, r.path(path.Join("table", name.String())), -1)
	if errors.Is(err, zk.ErrNoNode) {
		err = nil
	}
	return err
}

func (r *reign) createZnode(ctx context.Context, name string, data []byte) error {
	_, err := r.session.Create(ctx, r.path(name), data, 0, nil) // as protected as its parent
	if errors.Is(err, zk.ErrNodeExists) {
		err = nil
	}
	return err
}

func (r *reign) encode(e payload.Encodable) []byte {
	return payload.Encode(fmt.Sprintf("master:%d", r.o.Server.Port), e)
}

func (r *reign) path(name string) string { return path.Join("/", r.o.Parent, name) }
