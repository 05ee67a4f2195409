package browser

import (
	"context"
	"encoding/json"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// step describes an event to live.mjs, which then checks the open pages.
type step struct {
	Name string `json:"name"`
	// Shows maps a page's address to a text that the open page must eventually show.
	Shows map[string]string `json:"shows,omitempty"`
	// QuietMs is how long the script waits first.
	QuietMs int `json:"quietMs,omitempty"`
	// Travels makes the script navigate to the past and back in a separate tab.
	Travels bool `json:"travels,omitempty"`
}

const (
	tablePage   = "table?name=orders"
	znodePage   = "znodes?path=/hbase/table/orders"
	clientsPage = "sessions?role=client"
)

func serverPage(p *process) string { return "server?name=" + p.name.Address() }

// TestOpenPagesStayTrue keeps every page open while events happen in a random order. After each step, live.mjs checks
// that each page equals a fresh load of it, agrees with the commands, and has preserved what the user did on it.
func TestOpenPagesStayTrue(t *testing.T) {
	suite.In(t, suite.Views)
	seed := suite.Seed()
	t.Logf("to repeat this: make test-all SUITE=views TEST=%s SEED=%d", t.Name(), seed)
	random := rand.New(rand.NewPCG(seed, 0))
	args := []string{"--max-session-timeout", sessionTimeout.String()}
	members := peer.Serve(t, 3, peer.HquorumOptions{Admin: true, Args: args})
	p := newFakeCluster(t, members[0].Addr())
	checkStep := startReader(t, members[0], append([]*process{p.master, p.backup}, p.servers[1:]...))
	pause := func(victim *process, shows map[string]string) {
		victim.running.Lock()
		defer victim.running.Unlock()
		checkStep(step{Name: "a server is paused", Shows: shows})
	}
	scenarios := []func(){
		func() {
			i := 1 + random.IntN(len(p.servers)-1)
			victim := p.servers[i]
			victim.crash()
			p.servers = slices.Delete(p.servers, i, i+1)
			p.assign()
			who := victim.name.Address()
			shows := map[string]string{"": "2 of 3 up", "incident": who, serverPage(victim): "crashed"}
			checkStep(step{Name: "a region server crashes", Shows: shows})
			p.startServer(victim.name.Port)
			p.assign()
			shows = map[string]string{tablePage: who, serverPage(victim): "Region server up"}
			checkStep(step{Name: "it restarts", Shows: shows})
		},
		func() {
			p.master.crash()
			checkStep(step{Name: "the master crashes", Shows: map[string]string{"": "No master is active"}})
			p.failOver()
			shows := map[string]string{"": p.backup.name.Address() + " backup", serverPage(p.master): "Active master"}
			checkStep(step{Name: "the backup takes over", Shows: shows})
		},
		func() {
			victim := []*process{p.master, p.backup, p.servers[1]}[random.IntN(3)]
			pause(victim, map[string]string{
				"": "paused", "doctor": victim.name.Address(), serverPage(victim): "paused",
			})
			checkStep(step{Name: "it continues", Shows: map[string]string{"": "Healthy"}})
		},
		func() {
			p.setState(payload.TableDisabled)
			shows := map[string]string{tablePage: "DISABLED", znodePage: "ENABLED → DISABLED"}
			checkStep(step{Name: "the table is disabled", Shows: shows})
			p.dropTable()
			shows = map[string]string{tablePage: "There is no such table", znodePage: "Deleted by"}
			checkStep(step{Name: "it is dropped", Shows: shows})
			p.createTable()
			checkStep(step{Name: "it is created again", Shows: map[string]string{tablePage: "ENABLED"}})
		},
		func() {
			p.splits = append(p.splits, "the-split")
			p.assign()
			checkStep(step{Name: "a region splits", Shows: map[string]string{tablePage: "the-split"}})
		},
		func() {
			victim := members[1+random.IntN(2)]
			p.need(victim.Kill())
			shows := map[string]string{"doctor": "Q2 member-down", "": "2 of 3 members"}
			checkStep(step{Name: "a member dies", Shows: shows})
			p.need(victim.Restart())
			checkStep(step{Name: "it returns", Shows: map[string]string{"quorum": "3 of 3 members"}})
		},
		func() {
			client := peer.Client(t, members[1+random.IntN(2)].Addr(), sessionTimeout)
			_, _, _, err := client.ExistsW("/hbase/table/orders")
			p.need(err)
			id := hbasemodel.SessionID(client.SessionID()).String()
			shows := map[string]string{znodePage: id, clientsPage: "orders"}
			checkStep(step{Name: "a client of another member sets a watch", Shows: shows})
			client.Close()
			checkStep(step{Name: "it leaves", Shows: map[string]string{znodePage: "Watchers None."}})
		},
		func() { checkStep(step{Name: "two quiet minutes", QuietMs: 120_000}) },
	}
	checkStep(step{Name: "at the start", Shows: map[string]string{"": "Healthy"}})
	for _, i := range random.Perm(len(scenarios)) {
		scenarios[i]()
	}
	checkStep(step{Name: "the reader moves in time", Travels: true})
}

// startReader runs live.mjs on a member's dashboard. checkStep sends a step to the script, and fails the test if the
// script's checks fail.
func startReader(t *testing.T, member *peer.Hquorum, servers []*process) (checkStep func(step)) {
	var addresses []string
	for _, s := range servers {
		addresses = append(addresses, s.name.Address())
	}
	input, steps, err := os.Pipe()
	if err != nil {
		t.Fatal(err)
	}
	results := make(chan string)
	script := Script{
		Name: "live.mjs", Input: input, Progress: logTo(t),
		Env: []string{
			"ADMIN=" + member.AdminAddr(), "HQUORUM=" + member.Binary(), "SERVERS=" + strings.Join(addresses, " "),
		},
		Line: func(line string) { results <- line },
	}
	go func() {
		defer close(results)
		defer input.Close()
		if err := script.Run(context.Background()); err != nil {
			t.Error(err)
		}
	}()
	t.Cleanup(func() {
		steps.Close()
		for range results {
		}
	})
	return func(s step) {
		t.Helper()
		if err := json.NewEncoder(steps).Encode(s); err != nil {
			t.Fatal(err)
		}
		got := <-results
		if want := "ok " + s.Name; got != want {
			t.Fatalf("got %s\nwant %s", strings.ReplaceAll(got, `\n`, "\n"), want)
		}
		t.Log(got)
	}
}
