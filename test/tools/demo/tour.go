package main

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// step is a step of the tour. The words in quotation marks are what its command prints.
type step struct{ text, command string }

// steps returns the tour.
func (d *demo) steps() []step {
	example := "go run ./examples/hbase"
	if d.quorum != usualQuorum {
		example += " -quorum " + d.quorum
	}
	if len(d.servers) == 0 {
		example += " -parent " + d.parent
	}
	steps := []step{{`Put and get a row from Go. You will see "Hello Word", and the server that has the row.`, example}}
	rows := step{`Read all rows with HBase's Java client. You will see "Hello Word" and "Hello from Java".`,
		"client scan " + table}
	if len(d.servers) == 0 { // a ZooKeeper notices a crash much later, and keeps no history
		return append(steps, rows)
	}
	steps = append(steps,
		step{`Hammer one row for 40 s, and watch its server on the dashboard. You will see "The busiest region".`,
			"client hammer " + table + " " + javaRow + " 40; hquorum rs"},
		step{`Kill the active master. You will see that the backup has "failed over", and how fast.`,
			"kill -9 $(pid master); sleep 5; hquorum status"},
		step{`Kill the server of hbase:meta. You will see "1 of 2 region servers up", and meta on the other.`,
			"kill -9 $(pid meta); sleep 10; hquorum status"})
	if d.three {
		steps = append(steps, step{`Kill the quorum's leader. You will see "2 of 3 members", and HBase carries on.`,
			"kill -9 $(pid leader); sleep 5; hquorum status"})
	}
	return append(steps,
		step{`Read what happened. You will see which servers "crashed", and what followed.`, "hquorum incident"},
		step{fmt.Sprintf(`What you kill starts again after %v. Repeat this until you see "HEALTHY".`, downtime),
			"hquorum status"},
		rows)
}

// printTour prints the closing screen.
func (d *demo) printTour() error {
	checkout, err := os.Getwd()
	if err != nil {
		return err
	}
	var screen strings.Builder
	line := func(format string, args ...any) { fmt.Fprintf(&screen, format+"\n", args...) }
	var admins, dashboards []string
	for _, s := range d.servers {
		admins, dashboards = append(admins, s.AdminAddr()), append(dashboards, dashboard(s))
	}
	line("")
	target := "HQUORUM_ZK=" + d.quorum + d.parent
	if len(d.servers) > 0 {
		target = "HQUORUM_ADMIN=" + strings.Join(admins, ",")
		line("The dashboard: %s", strings.Join(dashboards, " or "))
	}
	if d.clientPortTaken() {
		line("Port %d is taken. Where the README or an example names it, use %s.", clientPort, d.servers[0].Addr())
	}
	line("\nPaste this tour into another terminal, one step at a time. Begin with:")
	checkout = strings.TrimSuffix(checkout, "/test") // after go -C test run
	line("     cd %s; export PATH=%s:$PATH", textfmt.ShellQuote(checkout), textfmt.ShellQuote(d.binDir()))
	line("     unset HQUORUM_ZK HQUORUM_ADMIN; export %s", target)
	for i, s := range d.steps() {
		line("%d. %s\n     %s", i+1, s.text, s.command)
	}
	line("Also try: client put %s row1 %s:a hello, and examples/README.md. pid lists all processes.", table, family)
	line("Ctrl-C stops everything, and deletes the data and the logs in %s.", d.dir)
	_, err = fmt.Fprint(d.out, screen.String())
	return err
}

//go:embed pid.sh
var pidScript []byte

func (d *demo) binDir() string { return filepath.Join(d.dir, "bin") }

// installCommands writes the programs of the tour: hquorum, pid and client.
func (d *demo) installCommands(ctx context.Context) error {
	words, err := d.cluster.DriverCommand(ctx)
	if err != nil {
		return err
	}
	for i, word := range words {
		words[i] = textfmt.ShellQuote(word)
	}
	log := textfmt.ShellQuote(filepath.Join(d.dir, "hbase", "client.log"))
	client := "#!/bin/sh\nexec " + strings.Join(words, " ") + ` "${@:-status}" 2>>` + log + "\n"
	binary, err := filepath.Abs(d.binary)
	if err != nil {
		return err
	}
	return errors.Join(
		os.Mkdir(d.binDir(), 0o755),
		os.Symlink(binary, filepath.Join(d.binDir(), "hquorum")),
		os.WriteFile(filepath.Join(d.binDir(), "pid"), pidScript, 0o755),
		os.WriteFile(filepath.Join(d.binDir(), "client"), []byte(client), 0o755),
	)
}
