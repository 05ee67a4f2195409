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

// uncalled says why a command is left out.
var uncalled = map[string]string{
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

// refusesZK matches the calls that a client port cannot answer.
var refusesZK = regexp.MustCompile(`^(history|events|quorum)\b|THEN`)

// uncalledVerbs are the commands of `hquorum zk` that concern one znode or the session.
var uncalledVerbs = strings.Fields(`stat create set delete getAcl addauth whoami watch addWatch removewatches
	printwatches sync config version connect close history redo help quit`)

// scripted are the calls that say themselves where to look. DISTANT is ZK across a round trip of 2 ms.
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

// last are the calls that change much.
var last = []string{"zk setAcl -R /apps world:anyone:cdrwa --zk ZK", "zk deleteall /apps --zk ZK"}

// places maps the flags that tell a command where to look to their values.
var places = [][2]string{{"admin", "ADMIN"}, {"zk", "ZK"}, {"data-dir", "DATA"}}

// commandLines returns calls of the commands below parent, with each flag for a place that they have.
func commandLines(t testing.TB, parent *cobra.Command) (lines []string) {
	for _, c := range parent.Commands() {
		name := strings.TrimPrefix(c.CommandPath(), "hquorum ")
		lines = append(lines, commandLines(t, c)...)
		if uncalled[name] != "" || arguments[name] == nil && isScripted(name) {
			continue
		}
		calls, found := arguments[name], false
		if calls == nil {
			calls = []string{""}
		}
		for _, place := range places {
			if c.Flag(place[0]) == nil {
				continue
			}
			found = true
			for _, args := range calls {
				if line := strings.TrimSpace(name + " " + args); place[0] != "zk" || !refusesZK.MatchString(line) {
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
	for name := range uncalled {
		if _, rest, err := root.Find(strings.Fields(name)); err != nil || len(rest) > 0 {
			t.Errorf("uncalled has %q; want only commands that exist", name)
		}
	}
	called := strings.Fields(strings.Join(slices.Concat(arguments["zk"], last), " "))
	for line := range strings.Lines(zkcli.Help()) {
		if verb := strings.Fields(line)[0]; !slices.Contains(called, verb) && !slices.Contains(uncalledVerbs, verb) {
			t.Errorf("the benchmark does not call `hquorum zk %s`; want it in arguments or in uncalledVerbs", verb)
		}
	}
}

// command returns the call that runs a command line.
func (q *quorum) command(line string) call {
	return call{name: line, run: func(b *testing.B) (outcome, error) {
		words := map[string]string{
			"ADMIN": "http://" + q.AdminAddr(), "ZK": q.Addr(), "DATA": q.DataDir(), "THEN": q.then(),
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
			args = append(args, "--timeout", patience.String())
		}
		if c.Flag("hbase-checks") != nil && slices.Contains(args, "--zk") {
			args = append(args, "--hbase-checks=false") // the stand-ins for region servers do not answer
		}
		return q.execute(exec.CommandContext(b.Context(), cmp.Or(*program, q.Binary()), args...))
	}}
}

func (q *quorum) execute(cmd *exec.Cmd) (outcome, error) {
	var out, complaint bytes.Buffer
	cmd.Env = []string{"HOME=" + q.dir} // no variable of hquorum
	cmd.Dir, cmd.Stdout, cmd.Stderr = q.dir, &out, &complaint
	if err := cmd.Start(); err != nil {
		return outcome{}, err
	}
	peak := followMemory(cmd.Process.Pid)
	err := cmd.Wait()
	o := outcome{cpu: cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime(), memory: peak()}
	if verdict := cmd.ProcessState.ExitCode() > 1 && out.Len() > 0; err != nil && !verdict {
		return o, fmt.Errorf("%w: %s", err, complaint.Bytes())
	}
	return o, nil
}

// then is the moment that questions about the past name.
func (q *quorum) then() string { return q.filled.UTC().Format(time.RFC3339Nano) }
