package remote

import (
	"context"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/hquorum/hquorum/internal/base/dns"
	"github.com/hquorum/hquorum/internal/base/pause"
	"github.com/hquorum/hquorum/internal/etcd/fault"
	"github.com/hquorum/hquorum/internal/etcd/terms"
)

// Even a member that cannot write, or has no leader, answers a poll at once.
const (
	pollInterval = 500 * time.Millisecond
	pollTimeout  = 2 * time.Second
	// maxLeaderlessPolls is the number of consecutive polls without a leader after which a member is avoided, if
	// another member has one. An election lasts one or two polls.
	maxLeaderlessPolls = 3
)

// memberMonitor polls the members of an external etcd, and closes the connections to a member that stops answering.
// Requests that wait there fail, and later ones go to another member until this one accepts connections again.
// Without the monitor, if one of three members hung or was cut off, every third request would time out until gRPC
// dropped the connection after 15 s.
//
// If there is only one member, its connections stay open.
type memberMonitor struct {
	endpoints []string
	terms     *terms.Terms
	log       zerolog.Logger
	ctx       context.Context // ends with close
	cancel    context.CancelFunc
	running   sync.WaitGroup
	conns     sync.Map                    // of *memberConn, the client's open connections
	silent    sync.Map                    // has the endpoints that have not answered their last poll
	polling   map[string]*grpc.ClientConn // by endpoint; constant after start

	leader  atomic.Pointer[grpc.ClientConn] // polls the leader; nil if no leader is known
	problem fault.Latest                    // the alarms of the cluster

	mu           sync.Mutex
	setEndpoints func(endpoints ...string) // the client's SetEndpoints
	inUse        []string                  // the endpoints that the client uses
	damaged      map[string]error          // by endpoint, as the last check found
	leaderless   map[string]int            // answers in a row without a leader, by endpoint
}

// memberConn is a connection of the client.
type memberConn struct {
	net.Conn
	address string
	monitor *memberMonitor
}

func newMemberMonitor(endpoints []string, log zerolog.Logger) *memberMonitor {
	m := &memberMonitor{
		endpoints: endpoints, inUse: endpoints, setEndpoints: func(...string) {}, terms: terms.New(), log: log,
		leaderless: map[string]int{},
		polling:    map[string]*grpc.ClientConn{}, damaged: map[string]error{},
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	return m
}

// single reports whether there is only one endpoint.
func (m *memberMonitor) single() bool { return len(m.endpoints) == 1 }

// dial is the client's dialer. It tracks each connection, so that closeConnections can close it.
func (m *memberMonitor) dial(ctx context.Context, address string) (net.Conn, error) {
	network, name := "tcp", address
	if path, ok := strings.CutPrefix(address, "unix:"); ok {
		network, name = "unix", strings.TrimPrefix(path, "//")
	}
	dns.Remember(address)
	raw, err := (&net.Dialer{}).DialContext(ctx, network, name)
	if err != nil || m.single() {
		return raw, err
	}
	c := &memberConn{Conn: raw, address: address, monitor: m}
	m.conns.Store(c, nil)
	return c, nil
}

// Close implements net.Conn.
func (c *memberConn) Close() error {
	c.monitor.conns.Delete(c)
	return c.Conn.Close()
}

// closeConnections closes the client's connections to a member.
func (m *memberMonitor) closeConnections(address string) {
	m.conns.Range(func(key, _ any) bool {
		if c := key.(*memberConn); c.address == address {
			c.Close() // unread data is of no use
		}
		return true
	})
}

// start begins polling. first holds the members' answers to an earlier status request.
func (m *memberMonitor) start(client *clientv3.Client, first []endpointInfo) error {
	m.mu.Lock()
	m.setEndpoints = client.SetEndpoints
	for _, e := range first {
		if e.err != nil {
			m.silent.Store(e.endpoint, nil)
		}
		if e.err == nil && e.status.Leader == 0 {
			m.leaderless[e.endpoint] = maxLeaderlessPolls
		}
	}
	m.chooseEndpoints()
	m.mu.Unlock()
	for _, endpoint := range m.endpoints {
		conn, err := client.Dial(endpoint)
		if err != nil {
			m.close()
			return err
		}
		m.polling[endpoint] = conn
		m.running.Go(func() {
			defer conn.Close()
			m.poll(conn, endpoint, addressOf(endpoint))
		})
	}
	return nil
}

// addressOf returns the host and port of an endpoint.
func addressOf(endpoint string) string {
	return strings.TrimPrefix(strings.TrimPrefix(endpoint, "http://"), "https://")
}

// poll asks one member for its status until close is called. A member answers that without consulting the others.
func (m *memberMonitor) poll(conn *grpc.ClientConn, endpoint, address string) {
	member := pb.NewMaintenanceClient(conn)
	for silent := false; pause.For(m.ctx, pollInterval) == nil; {
		ctx, cancel := context.WithTimeout(m.ctx, pollTimeout)
		resp, err := member.Status(ctx, &pb.StatusRequest{})
		late := ctx.Err() != nil && m.ctx.Err() == nil
		cancel()
		if err == nil {
			m.silent.Delete(endpoint)
			m.handleStatus(endpoint, resp)
		} else {
			m.silent.Store(endpoint, nil)
		}
		if err == nil && resp.Leader == resp.Header.MemberId && m.usable(endpoint) {
			m.leader.Store(conn)
		} else {
			m.leader.CompareAndSwap(conn, nil)
		}
		switch {
		case err != nil && late && !m.single():
			m.closeConnections(address)
			if !silent {
				m.log.Warn().Str("member", address).Msg("an etcd member does not answer: its connections are closed")
			}
			silent = true
		case status.Code(err) == codes.Unavailable: // it refuses connections
		case silent: // any other error is an answer, too
			m.log.Info().Str("member", address).Msg("an etcd member answers again")
			silent = false
		}
	}
}

func (m *memberMonitor) handleStatus(endpoint string, s *pb.StatusResponse) {
	m.terms.HandleStatus(s)
	m.mu.Lock()
	if m.leaderless[endpoint]++; s.Leader != 0 {
		m.leaderless[endpoint] = 0
	}
	m.chooseEndpoints()
	m.mu.Unlock()
	if s.Leader == 0 {
		return // its view of the alarms may be stale
	}
	if all := Alarms(s); len(all) > 0 {
		m.problem.Set(fmt.Errorf("etcd refuses writes: %s; as its administrator, free some space (etcdctl compact, "+
			"defrag) and run etcdctl alarm disarm", strings.Join(all, ", ")))
	} else {
		m.problem.Set(nil)
	}
}

// chooseEndpoints keeps the client away from members that are cut off from the others. Such a member accepts
// connections and answers local requests, but all other requests time out there. chooseEndpoints also avoids damaged
// members as long as an intact one is left. The caller holds m.mu.
func (m *memberMonitor) chooseEndpoints() {
	intact := slices.DeleteFunc(slices.Clone(m.endpoints), func(e string) bool { return m.damaged[e] != nil })
	if len(intact) == 0 {
		intact = m.endpoints
	}
	var connected, apart []string
	for _, e := range intact {
		if m.leaderless[e] < maxLeaderlessPolls {
			connected = append(connected, e)
		} else {
			apart = append(apart, e)
		}
	}
	if len(connected) == 0 {
		connected = intact
	}
	if slices.Equal(connected, m.inUse) {
		return
	}
	m.inUse = connected
	m.setEndpoints(connected...)
	if len(connected) < len(intact) {
		m.log.Warn().Strs("members", apart).Msg("etcd members are cut off from the others: they are not used")
	} else if len(connected) == len(m.endpoints) {
		m.log.Info().Msg("all etcd members are used again")
	}
}

func (m *memberMonitor) close() {
	m.cancel()
	m.running.Wait()
}
