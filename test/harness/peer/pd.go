package peer

import (
	"bytes"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"time"
)

// PDEtcdVersion is the etcd that pd/go.mod pins: the one inside PD 8.5.
const PDEtcdVersion = "3.5.15"

// PDOptions configure StartPD.
type PDOptions struct {
	Members  int // 1 if it is 0
	Progress Progress
}

// PD is TiKV's Placement Driver as an etcd: a real one where the environment variable HQUORUM_PD_SERVER names a
// pd-server; elsewhere a stand-in, which is an etcd of PD's version with PD's settings, and somebody who keeps writing
// PD's keys. The stand-in does not move its leader by itself.
type PD struct {
	Members []*Etcd
	Real    bool

	cancel  context.CancelFunc // of the writer
	writing sync.WaitGroup
}

// StartPD starts PD's members, each of them an Etcd that can be killed and restarted, and waits until all are healthy.
// The stand-in's etcd is built on first use, in about a minute.
func StartPD(ctx context.Context, options PDOptions) (p *PD, err error) {
	for range 3 { // somebody else may take a port that was free a moment ago
		if p, err = startPD(ctx, options); err == nil || !strings.Contains(err.Error(), "address already in use") {
			break
		}
	}
	return p, err
}

func startPD(ctx context.Context, options PDOptions) (*PD, error) {
	binary := os.Getenv("HQUORUM_PD_SERVER")
	p := &PD{Members: make([]*Etcd, max(options.Members, 1)), Real: binary != "", cancel: func() {}}
	if !p.Real {
		var err error
		if binary, err = PDEtcd(ctx, options.Progress); err != nil {
			return nil, err
		}
	}
	var cluster []string
	for i := range p.Members {
		e, err := newPDMember()
		if err != nil {
			return nil, err
		}
		p.Members[i] = e
		cluster = append(cluster, fmt.Sprintf("pd%d=%s", i, e.member))
	}
	failed := make([]error, len(p.Members))
	var starting sync.WaitGroup
	for i, e := range p.Members {
		e.command = pdCommand(binary, p.Real, e, fmt.Sprintf("pd%d", i), strings.Join(cluster, ","))
		starting.Go(func() { failed[i] = e.start(ctx) })
	}
	starting.Wait()
	err := errors.Join(failed...)
	if err == nil && !p.Real {
		err = p.write()
	}
	if err != nil {
		return nil, errors.Join(err, p.Stop())
	}
	return p, nil
}

func newPDMember() (*Etcd, error) {
	dir, err := os.MkdirTemp("", "hquorum-pd-")
	if err != nil {
		return nil, err
	}
	client, err := FreePort()
	if err != nil {
		return nil, err
	}
	member, err := FreePort()
	return &Etcd{Dir: dir, client: loopback(client), member: "http://" + loopback(member)}, err
}

func pdCommand(binary string, real bool, e *Etcd, name, cluster string) []string {
	client := "http://" + e.client
	data := filepath.Join(e.Dir, "data")
	if real {
		return []string{
			binary, "--name", name, "--data-dir", data, "--client-urls", client, "--advertise-client-urls", client,
			"--peer-urls", e.member, "--advertise-peer-urls", e.member, "--initial-cluster", cluster,
		}
	}
	return []string{
		binary, "--name", name, "--data-dir", data, "--listen-client-urls", client, "--advertise-client-urls", client,
		"--listen-peer-urls", e.member, "--initial-advertise-peer-urls", e.member, "--initial-cluster", cluster,
		"--heartbeat-interval", "500", "--election-timeout", "3000", "--quota-backend-bytes", "8589934592",
		"--max-request-bytes", "157286400", "--auto-compaction-mode", "periodic", "--auto-compaction-retention", "1h",
	}
}

// PDEtcd returns the path of the stand-in's program, and builds it on first use.
func PDEtcd(ctx context.Context, progress Progress) (string, error) {
	dir, err := checkout(ctx)
	if err != nil {
		return "", err
	}
	module := filepath.Join(dir, "test/harness/peer/pd")
	pins, err := os.ReadFile(filepath.Join(module, "go.sum"))
	if err != nil {
		return "", err
	}
	built, err := cached(ctx, "pd-etcd", pins, func(dir string) error {
		progress.say("building etcd %s, which stands in for PD (first time only)", PDEtcdVersion)
		return buildTool(ctx, progress, module, "go.etcd.io/etcd/server/v3", filepath.Join(dir, "pd-etcd"))
	})
	return filepath.Join(built, "pd-etcd"), err
}

// Endpoints are host:port of the client ports.
func (p *PD) Endpoints() []string {
	var all []string
	for _, e := range p.Members {
		all = append(all, e.Endpoint())
	}
	return all
}

// Stop ends the members and removes their data.
func (p *PD) Stop() error {
	p.cancel()
	p.writing.Wait()
	var failed []error
	for _, e := range p.Members {
		if e.Process == nil {
			failed = append(failed, os.RemoveAll(e.Dir))
			continue
		}
		failed = append(failed, e.Stop())
	}
	return errors.Join(failed...)
}

// write makes PD's keys and keeps PD's clock in them.
func (p *PD) write() error {
	for key, value := range map[string]string{
		"/pd/cluster_id": "hquorum", "/pd/7/alloc_id": "1", "/pd/7/timestamp": "0", "resource_group/controller": "{}", "resource_group/settings/default": "{}",
	} {
		if err := p.put(context.Background(), key, value); err != nil {
			return err
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	p.cancel = cancel
	p.writing.Go(func() {
		tick := time.NewTicker(100 * time.Millisecond) // PD is content with one or two in 5 s
		defer tick.Stop()
		for {
			select {
			case now := <-tick.C:
				_ = p.put(ctx, "/pd/7/timestamp", strconv.FormatInt(now.UnixNano(), 10)) // a member may be away
			case <-ctx.Done():
				return
			}
		}
	})
	return nil
}

// put writes through etcd's JSON gateway at the first member that takes it.
func (p *PD) put(ctx context.Context, key, value string) error {
	body, err := json.Marshal(map[string]string{"key": base64.StdEncoding.EncodeToString([]byte(key)), "value": base64.StdEncoding.EncodeToString([]byte(value))})
	if err != nil {
		return err
	}
	client := http.Client{Timeout: 2 * time.Second}
	for _, e := range p.Members {
		var req *http.Request
		if req, err = http.NewRequestWithContext(ctx, http.MethodPost, "http://"+e.Endpoint()+"/v3/kv/put", bytes.NewReader(body)); err != nil {
			return err
		}
		var resp *http.Response
		if resp, err = client.Do(req); err != nil {
			continue
		}
		resp.Body.Close()
		if resp.StatusCode == http.StatusOK {
			return nil
		}
		err = fmt.Errorf("put %s: %s", key, resp.Status)
	}
	return err
}
