package api

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/testkit/poll"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// TestDocumentedQueriesStillWork tries the manual's routes, commands, Go snippets and metrics on three members. To save
// time, CI uses a fake HBase.
func TestDocumentedQueriesStillWork(t *testing.T) {
	suite.In(t, suite.Upgrade, suite.Sample)
	t.Parallel()
	server, java := peer.Serve(t, 3, peer.HquorumOptions{Admin: true})[0], suite.Runs(suite.Upgrade)
	if java {
		startHBase(t, server.Addr())
	} else {
		startFakeHBase(t, server.Addr())
	}
	locate := []string{"locate", "orders", "a", "--admin", server.AdminAddr()}
	peer.Prints(t, time.Minute, server.Binary(), locate, "orders,")
	moment := time.Now().UTC().Format(time.RFC3339Nano)
	t.Run("routes", func(t *testing.T) { checkRoutes(t, server, moment) })
	t.Run("commands", func(t *testing.T) { checkCommands(t, server, moment, java) })
	t.Run("snippets", func(t *testing.T) { runSnippets(t, server, java) })
	t.Run("metrics", func(t *testing.T) { checkMetrics(t, server, java) })
}

func get(ctx context.Context, server *peer.Hquorum, path string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+server.AdminAddr()+path, nil)
	if err != nil {
		return "", err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && response.StatusCode != http.StatusOK {
		err = fmt.Errorf("got %s, %.300s; want 200", response.Status, body)
	}
	return string(body), err
}

func checkRoutes(t *testing.T, server *peer.Hquorum, moment string) {
	routes := slices.Concat(
		findInRelease(t, `^docs/observability\.md$`, "(?m)^\\| `(/\\w*)` \\| [^[]", 5), // /v1 is only a prefix
		findInRelease(t, pages, "`(/v1/[a-z.]+)`", 4),
	)
	for _, item := range findInRelease(t, `^docs/http\.md$`, `(?m)^- \*\*Below (.*\n(?:  .*\n)*)`, 2) {
		names := regexp.MustCompile("`(.*?)`").FindAllStringSubmatch(item, -1)
		for _, name := range names[1:] {
			routes = append(routes, names[0][1]+"/"+name[1])
		}
	}
	needs := map[string]string{
		"/v1/znode": "?path=/hbase/master", "/v1/history": "?path=/hbase", "/v1/diff": "?from=" + moment,
		"/v1/clusters/hbase/locate": "?table=orders&row=user42",
	}
	var running sync.WaitGroup // queries about the past wait for seconds
	defer running.Wait()
	for _, route := range routes {
		running.Go(func() {
			_, err := get(t.Context(), server, strings.ReplaceAll(route, "{table}", "orders")+needs[route])
			checkKept(t, "route "+route, err)
		})
	}
}

// checkCommands runs the manual's read-only command lines, except those that name a file or a placeholder. It
// leaves out procedures, which needs a master that answers, and waits for a healthy verdict only on a real HBase.
func checkCommands(t *testing.T, server *peer.Hquorum, moment string, java bool) {
	readOnly := regexp.MustCompile(`^(diff|doctor|events|health|history|incident|locate|masters|meta|others|` +
		`quorum|replication|rs|sessions|status|tree|watches|znode)\b`)
	incomplete := regexp.MustCompile(`--zk-data|--(zk|admin)$|PATH|register|^(history|znode)$`)
	var running sync.WaitGroup
	defer running.Wait()
	ran := 0
	for _, args := range commandLines(t) {
		line := strings.Join(args, " ")
		if !readOnly.MatchString(line) || incomplete.MatchString(line) || line == "status --wait" && !java {
			continue
		}
		running.Go(func() {
			checkKept(t, "running hquorum "+line, runQuery(t, server, retarget(args, server, moment)))
		})
		ran++
	}
	if ran < 20 {
		t.Errorf("ran %d command lines; want at least 20", ran)
	}
}

// runQuery runs a command, which must succeed and print something.
func runQuery(t *testing.T, server *peer.Hquorum, args []string) error {
	out, err := output(t, server.Binary(), nil, args...)
	if exit, ok := errors.AsType[*exec.ExitError](err); ok && args[0] == "doctor" && exit.ExitCode() > 1 {
		return nil // it has a finding, such as a slow disk
	}
	if err == nil && out == "" {
		return errors.New("it prints nothing")
	}
	return err
}

// retarget points a command line at server instead of the hosts that it names. Its first time of day becomes moment,
// and a second one becomes the current time.
func retarget(args []string, server *peer.Hquorum, moment string) []string {
	clock := regexp.MustCompile(`^\d\d:\d\d$`)
	for i := 1; i < len(args); i++ {
		switch {
		case args[i-1] == "--zk":
			args[i] = server.Addr()
		case clock.MatchString(args[i]):
			args[i], moment = moment, time.Now().UTC().Format(time.RFC3339Nano)
		}
	}
	if slices.Contains(args, "--zk") {
		return args
	}
	if i := slices.Index(args, "--admin"); i >= 0 {
		args = slices.Delete(args, i, i+2)
	}
	return append(args, "--admin", "http://"+server.AdminAddr())
}

// checkMetrics looks for the metrics of the manual, and for those that the release's alerts and Grafana dashboard use.
func checkMetrics(t *testing.T, server *peer.Hquorum, java bool) {
	names := findInRelease(t, pages+`|^deploy/(prometheus/(alerts|recording)\.yaml|grafana/.*\.json)$`,
		`(?:^|[^\w:])((?:hquorum|etcd)_\w*[a-z])(?:[^\w:]|$)`, 40)
	if !java { // these come from responses that the fake master does not give
		names = slices.DeleteFunc(names, regexp.MustCompile(`^hquorum_hbase_(master_ready|regions)$`).MatchString)
	}
	// One metric exists only while there is a finding, such as for a cluster whose master znode holds garbage.
	client := peer.Client(t, server.Addr(), 30*time.Second)
	create(t, client, "/damaged/hbaseid", payload.Encode("master:16000", payload.ClusterID{ID: "damaged"}), 0)
	create(t, client, "/damaged/running", payload.Encode("master:16000", payload.NewClusterUp(time.Now())), 0)
	create(t, client, "/damaged/master", []byte("garbage"), 0)
	var page string
	has := func(name string) bool { return regexp.MustCompile(`(?m)^` + name + `(_bucket)?[ {]`).MatchString(page) }
	awaited := func(name string) bool { return !has(name) && !isIntendedBreak("metric "+name) }
	err := poll.For(t.Context(), time.Minute, "all metrics", func(ctx context.Context) error {
		now, err := get(ctx, server, "/metrics")
		if err != nil {
			return err
		}
		page = now
		return errIfGone(!slices.ContainsFunc(names, awaited))
	})
	if err != nil {
		t.Log(err)
	}
	for _, name := range names {
		checkKept(t, "metric "+name, errIfGone(has(name)))
	}
}
