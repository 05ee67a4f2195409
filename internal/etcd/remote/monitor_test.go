package remote

import (
	"context"
	"net"
	"testing"
	"time"

	"github.com/rs/zerolog"
	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	clientv3 "go.etcd.io/etcd/client/v3"
	"go.uber.org/zap"
	"google.golang.org/grpc"
)

// standing is a member that answers what it can answer by itself until it stands
// still, and hangs on everything else.
type standing struct {
	pb.UnimplementedMaintenanceServer
	pb.UnimplementedKVServer
	still chan struct{} // closed then
}

func (s *standing) Status(ctx context.Context, _ *pb.StatusRequest) (*pb.StatusResponse, error) {
	select {
	case <-s.still:
		<-ctx.Done()
		return nil, ctx.Err()
	default:
		return &pb.StatusResponse{Header: &pb.ResponseHeader{}, Version: "3.6.0"}, nil
	}
}

func (s *standing) Range(ctx context.Context, _ *pb.RangeRequest) (*pb.RangeResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (s *standing) serve(t *testing.T) (endpoint string) {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer()
	pb.RegisterMaintenanceServer(server, s)
	pb.RegisterKVServer(server, s)
	go func() { _ = server.Serve(l) }()
	t.Cleanup(server.Stop)
	return l.Addr().String()
}

// What waits for a member that stands still fails; what waits for one that is slow
// does not.
func TestMemberMonitor(t *testing.T) {
	slow, still := &standing{still: make(chan struct{})}, &standing{still: make(chan struct{})}
	endpoints := []string{slow.serve(t), "http://" + still.serve(t)}
	p := newMemberMonitor(endpoints, zerolog.Nop())
	client, err := clientv3.New(clientv3.Config{
		Endpoints: endpoints, Logger: zap.NewNop(), DialOptions: []grpc.DialOption{grpc.WithContextDialer(p.dial), reconnect()},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	if err := p.start(client, nil); err != nil {
		t.Fatal(err)
	}
	defer p.close()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	ask := func(endpoint string) <-chan error {
		conn, err := client.Dial(endpoint)
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { conn.Close() })
		pollTimeout := make(chan error, 1)
		go func() {
			_, err := pb.NewKVClient(conn).Range(ctx, &pb.RangeRequest{Key: []byte("k")})
			pollTimeout <- err
		}()
		return pollTimeout
	}
	fromSlow, fromStill := ask(endpoints[0]), ask(endpoints[1])
	close(still.still)
	select {
	case err := <-fromStill:
		if err == nil || ctx.Err() != nil {
			t.Errorf("from the member that stands still: %v", err)
		}
	case err := <-fromSlow:
		t.Errorf("from the slow one: %v", err)
	}
	select {
	case err := <-fromSlow:
		t.Errorf("from the slow one: %v", err)
	default:
	}
}

// An alarm is heard of from whichever member is asked, unless that is cut off from the others.
func TestAlarm(t *testing.T) {
	const leader, follower = 1, 2
	p := newMemberMonitor([]string{"follower"}, zerolog.Nop())
	defer p.close()
	for _, step := range []struct {
		leader uint64
		errors []string
		want   bool
	}{{leader, nil, false}, {leader, []string{"NOSPACE"}, true}, {0, nil, true}, {leader, nil, false}} {
		p.handleStatus("follower", &pb.StatusResponse{Header: &pb.ResponseHeader{MemberId: follower}, Leader: step.leader, Errors: step.errors})
		if err := p.problem.Get(); (err != nil) != step.want {
			t.Errorf("after %+v: %v", step, err)
		}
	}
}
