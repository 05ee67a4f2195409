package external

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"time"

	pb "go.etcd.io/etcd/api/v3/etcdserverpb"
	"go.etcd.io/etcd/api/v3/v3rpc/rpctypes"
	"google.golang.org/grpc"

	"github.com/hquorum/hquorum/internal/testkit/etcdtest"
	"github.com/hquorum/hquorum/internal/testkit/poll"
)

// intercepted starts an etcd that answers a method with refuse.
func intercepted(t *testing.T, method string, refuse func(context.Context) error) string {
	t.Helper()
	return etcdtest.Start(t, grpc.ChainUnaryInterceptor(
		func(ctx context.Context, req any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler) (any, error) {
			if strings.HasSuffix(info.FullMethod, method) {
				return nil, refuse(ctx)
			}
			return next(ctx, req)
		})).Endpoint()
}

// etcd 3.6.8 returns its status only to root.
func TestClientWorksWithoutPermissionForTheStatus(t *testing.T) {
	endpoint := intercepted(t, "/Status", func(context.Context) error { return rpctypes.ErrGRPCPermissionDenied })
	c, err := Connect(t.Context(), Config{Endpoints: []string{endpoint}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	first, _ := c.Status(endpoint)
	poll.Until(t, time.Minute, "a poll", func() bool { s, _ := c.Status(endpoint); return s != first })
	if got := c.Describe().Etcd[0]; !got.Up || !got.Database.QuotaAssumed {
		t.Errorf("got %+v; want a member that is up, with an assumed quota", got)
	}
	conn := c.Client.ActiveConnection()
	alarm := &pb.AlarmRequest{Action: pb.AlarmRequest_ACTIVATE, Alarm: pb.AlarmType_NOSPACE, MemberID: 1}
	if _, err := pb.NewMaintenanceClient(conn).Alarm(t.Context(), alarm); err != nil {
		t.Fatal(err)
	}
	c.monitor.takeInventory(conn)
	if got := fmt.Sprint(c.Trouble()); !strings.Contains(got, "the alarm NOSPACE;") {
		t.Errorf("Trouble() = %s; want the alarm", got)
	}
}

func TestDisconnectEndsRequests(t *testing.T) {
	arrived := make(chan struct{})
	endpoint := "http://" + intercepted(t, "/Put", func(ctx context.Context) error {
		close(arrived)
		<-ctx.Done()
		return ctx.Err()
	})
	c, err := Connect(t.Context(), Config{Endpoints: []string{endpoint}})
	if err != nil {
		t.Fatal(err)
	}
	defer c.Close()
	go func() { <-arrived; c.monitor.disconnect(endpoint) }()
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	if _, err := c.KV.Put(ctx, &pb.PutRequest{Key: []byte("k")}); err == nil || ctx.Err() != nil {
		t.Errorf("Put() = %v; want a closed connection", err)
	}
}
