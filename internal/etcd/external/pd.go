package external

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"net/http"
	"strings"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
)

// pdKeys are where PD keeps its own keys, and TiDB, TiFlash and others that share
// its etcd theirs.
var pdKeys = []string{"/pd/", "/ms/", "/tidb/", "/topology/", "/tiflash/", "/tici/", "/keyspaces/"}

// isPD reports whether TiKV's PD is behind an endpoint, and of what version it is,
// if it says so: by PD's API at the same port, or by the key that every PD has.
func isPD(ctx context.Context, kv pb.KVClient, secrets *tls.Config, endpoint string) (version string, is bool) {
	if version = askPD(ctx, secrets, endpoint); version != "" {
		return version, true
	}
	resp, err := kv.Range(ctx, &pb.RangeRequest{Key: []byte("/pd/cluster_id"), CountOnly: true, Serializable: true})
	return "", err == nil && resp.Count > 0
}

func askPD(ctx context.Context, secrets *tls.Config, endpoint string) string {
	ctx, cancel := context.WithTimeout(ctx, pollTimeout)
	defer cancel()
	resp, err := get(ctx, secrets, endpoint, "/pd/api/v1/version")
	if err != nil {
		return ""
	}
	defer resp.Body.Close()
	var said struct {
		Version string `json:"version"`
	}
	if resp.StatusCode != http.StatusOK || json.NewDecoder(io.LimitReader(resp.Body, 4<<10)).Decode(&said) != nil {
		return ""
	}
	return said.Version
}

// belongsToPD: prefix is, holds, or is in, what others keep in PD's etcd.
func belongsToPD(prefix string) bool {
	for _, taken := range pdKeys {
		if strings.HasPrefix(prefix, taken) || strings.HasPrefix(taken, prefix) {
			return true
		}
	}
	return false
}
