package wide

import (
	"bytes"
	"cmp"
	"fmt"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/cli"
	"github.com/hquorum/hquorum/internal/cli/zkcli"
	"github.com/hquorum/hquorum/test/harness/link"
	"github.com/hquorum/hquorum/test/harness/peer"
)

// skippedCommands maps each command that the benchmark does not call to the reason.
var skippedCommands = map[string]string{
	"serve":          "all other cases measure it",
	"dashboard":      "it serves the routes and pages that are called at the member",
	"elect campaign": "it runs until it is stopped",
	"rs register":    "it runs until it is stopped",
	"elect resign":   "it needs a dead master",
	"expire":         "it needs a machine that is off",
	"member remove":  "it changes the quorum",
	"member survive": "it changes the quorum",
	"join":           "NAME=move measures it",
	"move":           "NAME=move measures it",
	"leave":          "NAME=move measures it",
	"stay":           "it needs a way back to ZooKeeper",
}

// arguments lists the calls of commands that need arguments. Words in capitals are replaced.
var arguments = map[string][]string{
	"diff":            {"--from THEN"},
	"history":         {"/hbase/master"},
	"locate":          {table + " row"},
	"rs drain add":    {"SERVER"},
	"rs drain remove": {"SERVER"},
	"schema":          {"--all"},
	"status":          {"", "--at THEN"},
	"znode":           {"/hbase/master"},
	"zk": {
		"get /hbase/master", "getAllChildrenNumber /apps", "getEphemerals", "ls /hbase/rs", "ls -R /",
		"setquota -n 10000000 /apps", "listquota /apps", "delquota /apps",
	},
}

// needsAdminPort matches the calls that a client port cannot answer.
var needsAdminPort = regexp.MustCompile(`^(history|events|quorum)\b|THEN`)

// skippedZKCommands are the commands of `hquorum zk` that concern one znode or the session.
var skippedZKCommands = strings.Fields(`stat create set delete getAcl addauth whoami watch addWatch removewatches
	printwatches sync config version connect close history redo help quit`)

// scripted lists the calls that are spelled out in full, with their target flags. DISTANT stands for ZK behind a link
// with a round-trip time of 2 ms.
var scripted = []struct{ line, needs string }{
	{"version", ""},
	{"secret", ""},
	{"man .", ""},
	{"check-backend --data-dir empty", ""},
	{"zk ls -R / --zk DISTANT", ""},
	{"snapshot save distant.snap --zk DISTANT", ""},
	{"snapshot save zk.snap --zk ZK", ""},
	{"snapshot save all.snap --data-dir DATA", ""},
	{"snapshot inspect all.snap", "snapshot save all.snap --data-dir DATA"},
	{"snapshot restore all.snap --data-dir restored", "snapshot save all.snap --data-dir DATA"},
	{"export exported --data-dir restored", "snapshot restore all.snap --data-dir restored"},
	{"import exported --log-dir exported --data-dir imported", "export exported --data-dir restored"},
}

// destructiveCalls change or delete many znodes, so they run last.
var destructiveCalls = []string{"zk setAcl -R /apps world:anyone:cdrwa --zk ZK", "zk deleteall /apps --zk ZK"}

// targetFlags lists the flags that point a command at a quorum, each with the placeholder for its value.
var targetFlags = [][2]string{{"admin", "ADMIN"}, {"zk", "ZK"}, {"data-dir", "DATA"}}

// commandLines returns command lines for all commands below parent, one for each target flag that a command has.
func commandLines(t testing.TB, parent *cobra.Command) (lines []string) {
	for _, c := range parent.Commands() {
		name := strings.TrimPrefix(c.CommandPath(), "hquorum ")
		lines = append(lines, commandLines(t, c)...)
		if skippedCommands[name] != "" || arguments[name] == nil && isScripted(name) {
			continue
		}
		calls, found := arguments[name], false
		if calls == nil {
			calls = []string{""}
		}
		for _, place := range targetFlags {
			if c.Flag(place[0]) == nil {
				continue
			}
			found = true
			for _, args := range calls {
				if line := strings.TrimSpace(name + " " + args); place[0] != "zk" || !needsAdminPort.MatchString(line) {
					lines = append(lines, line+" --"+place[0]+" "+place[1])
				}
			}
		}
		if !found && c.Runnable() && !c.HasSubCommands() {
			t.Errorf("the benchmark cannot call `hquorum %s`; want it in scripted or in uncalled", name)
		}
	}
	return lines
}

func isScripted(name string) bool {
	for _, s := range scripted {
		if strings.HasPrefix(s.line+" ", name+" ") {
			return true
		}
	}
	return false
}

func TestEveryCommandIsCalled(t *testing.T) {
	root := cli.Command("")
	if lines := commandLines(t, root); !slices.Contains(lines, "rs drain list --zk ZK") {
		t.Errorf("the calls are %q; want those of subcommands too", lines)
	}
	for name := range skippedCommands {
		if _, rest, err := root.Find(strings.Fields(name)); err != nil || len(rest) > 0 {
			t.Errorf("uncalled has %q; want only commands that exist", name)
		}
	}
	called := strings.Fields(strings.Join(slices.Concat(arguments["zk"], destructiveCalls), " "))
	for line := range strings.Lines(zkcli.Help()) {
		verb := strings.Fields(line)[0]
		if !slices.Contains(called, verb) && !slices.Contains(skippedZKCommands, verb) {
			t.Errorf("the benchmark does not call `hquorum zk %s`; want it in arguments or in uncalledVerbs", verb)
		}
	}
}

// command returns the call that runs a command line.
func (q *quorum) command(line string) call {
	return call{name: line, run: func(b *testing.B) (usage, error) {
		words := map[string]string{
			"ADMIN": "http://" + q.AdminAddr(), "ZK": q.Addr(), "DATA": q.DataDir(), "THEN": q.pastTime(),
			"SERVER": strings.Split(q.positions[0], "/")[4],
		}
		if strings.Contains(line, "DISTANT") {
			distant, err := link.New(q.Addr(), link.Options{})
			peer.Need(b, err)
			defer distant.Close()
			distant.Set(link.Rule{Up: link.Way{Delay: time.Millisecond}, Down: link.Way{Delay: time.Millisecond}})
			words["DISTANT"] = distant.Addr()
		}
		args := strings.Fields(line)
		for i, arg := range args {
			if value, ok := words[arg]; ok {
				args[i] = value
			}
		}
		c, _, _ := cli.Command("").Find(args)
		if c.Flag("timeout") != nil {
			args = append(args, "--timeout", timeout.String())
		}
		if c.Flag("hbase-checks") != nil && slices.Contains(args, "--zk") {
			args = append(args, "--hbase-checks=false") // the fake region servers do not respond
		}
		return q.execute(exec.CommandContext(b.Context(), cmp.Or(*program, q.Binary()), args...))
	}}
}

func (q *quorum) execute(cmd *exec.Cmd) (usage, error) {
	var out, stderr bytes.Buffer
	cmd.Env = []string{"HOME=" + q.dir} // hides the HQUORUM_* variables
	cmd.Dir, cmd.Stdout, cmd.Stderr = q.dir, &out, &stderr
	if err := cmd.Start(); err != nil {
		return usage{}, err
	}
	peak := trackPeakMemory(cmd.Process.Pid)
	err := cmd.Wait()
	o := usage{cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), memory: peak()}
	if verdict := cmd.ProcessState.ExitCode() > 1 && out.Len() > 0; err != nil && !verdict {
		return o, fmt.Errorf("%w: %s", err, stderr.Bytes())
	}
	return o, nil
}

// pastTime returns the time that queries about the past use: the moment when the tree had been filled.
func (q *quorum) pastTime() string { return q.filledAt.UTC().Format(time.RFC3339Nano) }
