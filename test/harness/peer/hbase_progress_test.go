package peer

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/internal/base/timeouts"
	"github.com/hquorum/hquorum/internal/testkit/suite"
)

// slowStart simulates an HBase that needs 20 minutes to start. In each of them, it adds a text to a log.
func slowStart(ctx context.Context, dir string, progress Progress, logged func(minute int) (log, text string)) error {
	return whileProgressing(ctx, dir, progress, func(ctx context.Context) error {
		logs := map[string]string{}
		for minute := range 20 {
			log, text := logged(minute)
			logs[log] += text
			err := os.WriteFile(filepath.Join(dir, log), []byte(logs[log]), 0o600)
			if err = errors.Join(err, timeouts.Sleep(ctx, time.Minute)); err != nil {
				return err
			}
		}
		return nil
	})
}

func TestStartWaitsWhileHBaseMakesProgress(t *testing.T) {
	suite.In(t, suite.Quick)
	for name, logged := range map[string]func(int) (string, string){
		"new steps": func(i int) (string, string) {
			return "master-1.log", fmt.Sprintf("10:%02d:00,000 INFO  [main] master.HMaster: Step %c\n", i, 'A'+i)
		},
		"the same step in other servers": func(i int) (string, string) {
			return fmt.Sprintf("regionserver-%d.log", i), "10:00:00,000 INFO  [main] ipc.NettyRpcServer: Bind\n"
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				reports := 0
				err := slowStart(t.Context(), t.TempDir(), func(string) { reports++ }, logged)
				if err != nil || reports < 19 {
					t.Errorf("got %v after %d reports; want a start, and a report every minute", err, reports)
				}
			})
		})
	}
}

func TestStartGivesUpWithoutProgress(t *testing.T) {
	suite.In(t, suite.Quick)
	const retry = "10:%02d:00,000 WARN  [worker-%[1]d] regionserver.HRegionServer: reportForDuty failed; " +
		"sleeping %[1]d ms and then retrying, session 0x%x%s\n\tat org.apache.Caller.call(Caller.java)\n"
	for name, c := range map[string]struct {
		text func(minute int) string
		want string
	}{
		"silence": {func(int) string { return "" }, "The last new line: none"},
		"a retry": {func(i int) string { return fmt.Sprintf(retry, i, 0xabc*i, "") }, "reportForDuty failed"},
		"a retry that lists its attempts": {
			func(i int) string { return fmt.Sprintf(retry, i, i, strings.Repeat(" refused", i+1)) },
			"regionserver-1.log: 10:00",
		},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				err := slowStart(t.Context(), t.TempDir(), nil, func(i int) (string, string) {
					return "regionserver-1.log", c.text(i)
				})
				if !errors.Is(err, errNoProgress) || !strings.Contains(err.Error(), c.want) {
					t.Errorf("got %v; want %q with %q", err, errNoProgress, c.want)
				}
				if waited := time.Since(began); waited < patience || waited > patience+10*time.Second {
					t.Errorf("gave up after %v; want %v", waited, patience)
				}
			})
		})
	}
}

func TestInterruptedStartDoesNotBlameHBase(t *testing.T) {
	suite.In(t, suite.Quick)
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		err := slowStart(ctx, t.TempDir(), nil, func(int) (string, string) { return "master-1.log", "" })
		if !errors.Is(err, context.DeadlineExceeded) || errors.Is(err, errNoProgress) {
			t.Errorf("got %v; want only the context's error", err)
		}
	})
}
