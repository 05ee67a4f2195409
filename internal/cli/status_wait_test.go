package cli

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hquorum/hquorum/api"
)

// await runs the gate for 15 s, while the first few requests fail. It returns stdout, stderr and the error's text.
func (s *simulation) await(g *gate, format Format, failures int) (out, progress, failure string) {
	var stdout, stderr strings.Builder
	j := &job{
		options: &options{output: format, timeout: 15 * time.Second}, apiClient: s.client, errOut: &stderr,
		page: page{w: &stdout, now: s.now(), zone: time.UTC},
	}
	err := g.await(s.t.Context(), j, func(ctx context.Context) (*api.Status, error) {
		if failures--; failures >= 0 {
			return nil, errors.New("it restarts")
		}
		s.wait(0)
		return j.overview(ctx)
	})
	if err != nil {
		failure = err.Error()
	}
	return stdout.String(), stderr.String(), failure
}

func TestWaitNamesWhatIsStillMissing(t *testing.T) {
	const (
		unheard = "all servers of /hbase to answer again"
		ownEtcd = "members {etcd: [{endpoint: e, up: true}]}|"
	)
	for _, c := range []struct{ steps, without, want string }{
		{},
		{steps: "stop rs2|start rs2"},
		{steps: "stop rs2|start rs4"},
		{steps: "stop rs2", want: "rs2:16020 to come back"},
		{steps: "stop rs2|wait 72h", want: "rs2:16020 to come back"},
		{steps: "create draining/$rs2|stop rs2", want: "rs2:16020 to come back"},
		{steps: "stop rs2", without: "rs2"},
		{steps: "stop rs2", without: "rs3", want: "rs2:16020 to come back"},
		{steps: `stop rs2|answers {master: {cleared: ["$rs2"]}}`},
		{steps: "stop m2", want: "m2:16000 to come back"},
		{steps: "meta rs1 OPENING", want: "/hbase to be HEALTHY (WARNING: hbase:meta is OPENING on rs1:16020)"},
		// Nobody has noticed yet that a server has stopped.
		{steps: "answers {answered: $now}", want: unheard},
		{steps: "answers {census: {at: $now}}", want: unheard},
		{steps: "zk2 {clockAheadMs: 60000}", want: unheard},
		{steps: "zk2 {up: false}", want: "member zk2"},
		{steps: "zk2 {role: learner}", want: "member zk2"},
		{steps: "zk2 {up: false, aside: true}"},
		{steps: "members {etcd: [{endpoint: e}]}", want: "member e"},
		{steps: ownEtcd + "story [{kind: down, member: zk4, time: $now}]", want: "member zk4"},
		{steps: ownEtcd + "story [{kind: down, member: zk4, time: $now}]", without: "zk4"},
		{steps: ownEtcd + "story [{kind: down, member: zk3, time: $now}]"},
		{steps: "story [{kind: down, member: zk4, time: $now}]"}, // it was removed
		{steps: "settings {keepsDepartures: false}", want: "a server that records who has left"},
		{steps: "away no majority", want: "the quorum (no majority)"},
	} {
		synctest.Test(t, func(t *testing.T) {
			s := newSimulation(t, nil)
			for step := range strings.SplitSeq(c.steps, "|") {
				if step != "" {
					s.step(step)
					s.wait(0)
				}
			}
			_, _, got := s.await(&gate{without: strings.Fields(c.without)}, asTable, 0)
			if (got == "") != (c.want == "") || got != "" && !strings.Contains(got, "still waiting for "+c.want) {
				t.Errorf("after %q, without %q: got %q; want it to wait for %q", c.steps, c.without, got, c.want)
			}
		})
	}
}

func TestWaitOutlastsItsServer(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		out, progress, failure := newSimulation(t, nil).await(&gate{}, asTable, 3)
		const want = "hquorum: waiting for an answer (it restarts)\n" +
			"hquorum: waiting for all servers of /hbase to answer again\n"
		if !strings.HasPrefix(out, "HEALTHY") || progress != want || failure != "" {
			t.Errorf("got %q, %q and the error %q; want HEALTHY, %q and none", out, progress, failure, want)
		}
	})
}

func TestWaitPrintsJSON(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := newSimulation(t, nil)
		s.step("stop rs2")
		out, _, failure := s.await(&gate{}, asJSON, 0)
		var got waitResult
		s.must(json.Unmarshal([]byte(out), &got))
		const want = "[rs2:16020 to come back]"
		if fmt.Sprint(got.WaitingFor) != want || len(got.Clusters) != 1 || failure == "" {
			t.Errorf("got %s and the error %q; want the status, %s and an error", out, failure, want)
		}
	})
}

func TestWaitFailsWithBadFlagsOrNoServer(t *testing.T) {
	for args, want := range map[string]string{
		"--without rs1":           "--without is for --wait",
		"--wait --zk 127.0.0.1:1": "--wait asks a running hquorum server",
		"--wait --at 03:00":       "--wait asks a running hquorum server",
		"--wait --timeout 1ns":    "no hquorum server on this machine",
	} {
		_, _, err := run(t, nil, strings.Fields("status "+args)...)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("status %s: got %v; want %q", args, err, want)
		}
	}
}
