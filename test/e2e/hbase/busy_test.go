package hbase

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"slices"
	"testing"
	"time"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/internal/monitor"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// minPuts is the number of puts that a window needs to count as being under load.
const minPuts = 20

// busy is a scenario whose clients put and get all the time.
type busy struct {
	*scenario
	load   *load
	before peer.Status // before the first fault
	worst  map[operation]time.Duration
}

func newBusy(t *testing.T) *busy {
	return &busy{scenario: &scenario{t: t, ctx: t.Context(), begun: time.Now()}, worst: map[operation]time.Duration{}}
}

func (b *busy) begin() (err error) {
	if b.before, err = b.client.Status(b.ctx); err != nil {
		return err
	}
	b.load, err = b.startLoad()
	return err
}

// report logs how long HBase's client had to wait in the load's current window, and starts a new window. It first lets
// the load run until the window has enough puts.
func (b *busy) report(what string) error {
	if err := b.await(spare, fmt.Sprintf("%d puts", minPuts), func(context.Context) (bool, error) {
		return b.load.count(put) >= minPuts, nil
	}); err != nil {
		return fmt.Errorf("%s: %w", what, err)
	}
	window := b.load.cut()
	line := what
	for _, op := range []operation{put, get, getAnew} {
		t := window[op]
		line += fmt.Sprintf(" | %s: %d, longest %d ms", op, t.done, t.longest.Milliseconds())
		if t.failed > 0 {
			line += fmt.Sprintf(", %d failed", t.failed)
		}
		b.worst[op] = max(b.worst[op], t.longest)
	}
	b.log("%s", line)
	return nil
}

// checkUnharmed fails if an HBase server has exited or is aborting, or if the master's view of the cluster has changed.
func (b *busy) checkUnharmed() error {
	var problems []error
	for _, server := range b.cluster.Servers {
		log, err := os.ReadFile(server.LogFile)
		if err != nil {
			problems = append(problems, err)
		}
		if !server.Alive() || bytes.Contains(log, []byte("ABORTING")) {
			problems = append(problems, fmt.Errorf("%s: %s", server.Name, server.Death()))
		}
	}
	ctx, cancel := context.WithTimeout(b.ctx, spare)
	defer cancel()
	status, err := b.client.Status(ctx)
	if err != nil {
		problems = append(problems, err)
	} else if was, is := sortedStatus(b.before), sortedStatus(status); was != is {
		problems = append(problems, fmt.Errorf("the master saw %s, and now %s", was, is))
	}
	return errors.Join(problems...)
}

func sortedStatus(s peer.Status) string {
	slices.Sort(s.Backups)
	slices.Sort(s.RegionServers)
	return fmt.Sprintf("%+v", s)
}

func (b *busy) readBack() error {
	b.load.stop()
	b.log("%d rows were acknowledged; longest waits: put %d ms, get %d ms, get over a new connection %d ms", len(b.load.acked),
		b.worst[put].Milliseconds(), b.worst[get].Milliseconds(), b.worst[getAnew].Milliseconds())
	return b.load.verdict()
}

// checkNoDepartures fails if `hquorum rs --dead` lists a departed server.
func (b *busy) checkNoDepartures(h *peer.Hquorum) error {
	left, err := b.departedServers(h)
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("%s says that %s left: %s", h.Name, left[0].Name, left[0].Explanation)
	}
	return err
}

// departedServers returns the result of `hquorum rs --dead`, once h has begun to watch the cluster.
func (b *busy) departedServers(h *peer.Hquorum) (left []*hbasemodel.Leaver, err error) {
	return left, b.await(spare, "hquorum rs --dead", func(ctx context.Context) (bool, error) {
		cmd := exec.CommandContext(ctx, h.Binary(), "rs", "--dead", "--cluster", "/hbase", "-o", "json", "--admin", "http://"+h.AdminAddr())
		var text, stderr bytes.Buffer
		cmd.Stdout, cmd.Stderr = &text, &stderr
		if err := cmd.Run(); err != nil {
			return false, fmt.Errorf("%w: %s", err, stderr.String())
		}
		var answer api.List[hbasemodel.Leaver]
		if err := json.Unmarshal(text.Bytes(), &answer); err != nil {
			return false, fmt.Errorf("%w: %s", err, text.String())
		}
		left = answer.Rows
		return answer.State.Phase == monitor.Watching, nil
	})
}
