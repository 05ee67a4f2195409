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

// fewest is the number of puts that a window needs to count as being under load.
const fewest = 20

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

// report logs how long HBase's client had to wait since the last cut of the load. It first lets the
// load run until the window has enough puts.
func (b *busy) report(what string) error {
	if err := b.await(spare, fmt.Sprintf("%d puts", fewest), func(context.Context) (bool, error) { return b.load.count(put) >= fewest, nil }); err != nil {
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

// unharmed fails if an HBase server has exited or is aborting, or if the master's view of the cluster has changed.
func (b *busy) unharmed() error {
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
	} else if was, is := inOrder(b.before), inOrder(status); was != is {
		problems = append(problems, fmt.Errorf("the master saw %s, and now %s", was, is))
	}
	return errors.Join(problems...)
}

func inOrder(s peer.Status) string {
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

// nobodyLeft fails if hquorum, asked as an operator would ask it, lists a server that has left.
func (b *busy) nobodyLeft(h *peer.Hquorum) error {
	left, err := b.leavers(h)
	if err == nil && len(left) > 0 {
		err = fmt.Errorf("%s says that %s left: %s", h.Name, left[0].Name, left[0].Explanation)
	}
	return err
}

// leavers returns the result of `hquorum rs --dead`, once h has begun to watch the cluster.
func (b *busy) leavers(h *peer.Hquorum) (left []*hbasemodel.Leaver, err error) {
	return left, b.await(spare, "hquorum rs --dead", func(ctx context.Context) (bool, error) {
		cmd := exec.CommandContext(ctx, h.Binary(), "rs", "--dead", "--cluster", "/hbase", "-o", "json", "--admin", "http://"+h.AdminAddr())
		var text, complaint bytes.Buffer
		cmd.Stdout, cmd.Stderr = &text, &complaint
		if err := cmd.Run(); err != nil {
			return false, fmt.Errorf("%w: %s", err, complaint.String())
		}
		var answer api.List[hbasemodel.Leaver]
		if err := json.Unmarshal(text.Bytes(), &answer); err != nil {
			return false, fmt.Errorf("%w: %s", err, text.String())
		}
		left = answer.Rows
		return answer.State.Phase == monitor.Watching, nil
	})
}
