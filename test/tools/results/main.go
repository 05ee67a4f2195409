// Command results keeps the record of which tests have passed on which commit. test/tools/suites runs it at the top of
// the checkout.
//
//	results commit               prints the commit, with "-dirty" if the checkout has changes
//	results record SUITE         copies the events of go test -json from stdin to stdout, and records them
//	results end SUITE RESULT     records the result of the suite: pass, fail or lacks
//	results missing SUITE...     prints the suites that have not passed on this commit
//	results resume SUITE         reads packages; prints those that have not passed, with their passed tests
//	results status SUITE...      prints a table, and fails unless all suites have passed on this commit
//
// record and end read these variables: RUN_COMMIT is the output of "results commit" at the start of the suite, RUN_SEED
// its seed, RUN_SECONDS its duration, and RUN_PARTIAL is set if the run left out or changed anything.
package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"time"
)

// ledgerFile holds one Result per line, and is append-only.
const ledgerFile = ".reports/results.jsonl"

var errUsage = errors.New("usage: results commit | record SUITE | end SUITE RESULT | resume SUITE | " +
	"missing SUITE... | status SUITE...")

func main() {
	err := run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "results:", err)
		os.Exit(1)
	}
}

func run(args []string) error {
	switch {
	case len(args) == 1 && args[0] == "commit":
		fmt.Println(commit())
		return nil
	case len(args) == 2 && args[0] == "record", len(args) == 3 && args[0] == "end":
		return write(args[1], args[2:])
	case len(args) < 2:
		return errUsage
	}
	all, err := load(ledgerFile)
	if err != nil {
		return err
	}
	switch now, suites := commit(), args[1:]; args[0] {
	case "missing":
		for _, suite := range suites {
			if all.state(suite, now).result != pass {
				fmt.Println(suite)
			}
		}
		return nil
	case "resume":
		packages, err := io.ReadAll(os.Stdin)
		fmt.Print(all.resume(suites[0], now, strings.Fields(string(packages))))
		return err
	case "status":
		return all.status(os.Stdout, suites, now, strings.Fields(git("rev-list", "HEAD")))
	}
	return errUsage
}

// write records the events on stdin, or the result of the suite if there is one.
func write(suite string, result []string) error {
	file, err := os.OpenFile(ledgerFile, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o644)
	if err != nil {
		return err
	}
	defer file.Close()
	r := &recorder{ledger: file, commit: commit, now: time.Now, run: Result{
		Suite: suite, Commit: os.Getenv("RUN_COMMIT"), Seed: os.Getenv("RUN_SEED"),
		Partial: os.Getenv("RUN_PARTIAL") != "",
	}}
	if len(result) == 0 {
		return r.follow(os.Stdin, os.Stdout)
	}
	seconds, err := strconv.ParseFloat(os.Getenv("RUN_SECONDS"), 64)
	if err != nil {
		return fmt.Errorf("RUN_SECONDS: %w", err)
	}
	return r.add(event{Action: result[0], Elapsed: seconds})
}

// commit returns the hash of HEAD, with the suffix dirty if the checkout has changes or untracked files.
func commit() string {
	head := strings.TrimSpace(git("rev-parse", "HEAD"))
	if head == "" || git("--no-optional-locks", "status", "--porcelain") != "" {
		return head + dirty
	}
	return head
}

// git returns what a command prints, which is nothing outside a repository.
func git(args ...string) string {
	out, _ := exec.Command("git", args...).Output() // an unpacked archive has no commit, and counts as dirty
	return string(out)
}
