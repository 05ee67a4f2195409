package config

import (
	"strings"
	"testing"
	"time"

	"github.com/hquorum/hquorum/internal/zkserver/conn"
)

func TestZooCfgThrottle(t *testing.T) {
	o, warnings, err := fill(t, nil, nil, "", `
maxCnxns=5000
enforceQuota=true
zookeeper.request_throttle_max_requests=20000
request_throttle_stall_time=50
request_throttle_drop_stale=false
request_stale_latency_check=true
throttled_op_wait_time=1500
largeRequestThreshold=65536
largeRequestMaxBytes=1000000
connection_throttle_tokens=100
connection_throttle_fill_count=3
connection_throttle_fill_time=10
connection_throttle_freeze_time=-1
connection_throttle_drop_increase=0.5
connection_throttle_decrease_ratio=0.25
`)
	if err != nil || len(warnings) > 0 {
		t.Fatal(err, warnings)
	}
	want := conn.Throttle{
		Requests: 20000, Stall: 50 * time.Millisecond, StaleAfterTimeout: true, OpWait: 1500 * time.Millisecond, Large: 65536, MaxLarge: 1000000,
		Connections: conn.Rate{Tokens: 100, FillCount: 3, FillTime: 10 * time.Millisecond, DropIncrease: 0.5,
			DropDecrease: 0.002, DecreaseRatio: 0.25},
	}
	if o.Throttle != want || o.MaxCnxns != 5000 || o.DropStale || !o.EnforceQuota {
		t.Errorf("%+v, quotas %v", o.Throttle, o.EnforceQuota)
	}
}

// Where ZooKeeper knows a bound, it takes a negative one for none.
func TestZooCfgWithoutBounds(t *testing.T) {
	for _, none := range []string{"-1", "-5", "0"} {
		o, warnings, err := fill(t, nil, nil, "", strings.ReplaceAll(`
maxClientCnxns=N
maxCnxns=N
request_throttle_max_requests=N
throttled_op_wait_time=N
largeRequestThreshold=N
connection_throttle_freeze_time=N
`, "N", none))
		if err != nil || len(warnings) > 0 {
			t.Fatal(none, err, warnings)
		}
		if x := o.Throttle; o.MaxClientCnxns != 0 || o.MaxCnxns != 0 || x.Requests != 0 || x.OpWait != 0 || x.Large != 0 || x.Connections.Freeze != 0 {
			t.Errorf("%s: %d connections from an address, %+v", none, o.MaxClientCnxns, x)
		}
	}
}

func TestThrottleIsChecked(t *testing.T) {
	for flag, value := range map[string]string{
		"max-cnxns": "-1", "request-throttle-max-requests": "-5", "large-request-threshold": "-2", "large-request-max-bytes": "0",
		"connection-throttle-tokens": "-1", "connection-throttle-fill-count": "0", "connection-throttle-fill-time": "0s",
		"request-throttle-stall-time": "0", "throttled-op-wait-time": "-1s", "connection-throttle-drop-increase": "2",
		"connection-throttle-decrease-ratio": "-0.1",
	} {
		_, _, err := fill(t, []string{"--" + flag + "=" + value}, nil, "", "")
		if err == nil || !strings.Contains(err.Error(), "--"+flag) {
			t.Errorf("--%s=%s: %v", flag, value, err)
		}
	}
}
