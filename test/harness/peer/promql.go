package peer

import (
	"context"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// Expression is a PromQL expression, or a file of rules, as Prometheus' own parsers understand it.
type Expression struct {
	Text    string   `json:"text"`    // or the file's name
	Metrics []string `json:"metrics"` // that it selects, sorted
	Error   string   `json:"error"`   // "" if it is right
}

// ParsePromQL parses expressions and checks files of rules; those that are right are not in the answer. The program
// that does so is built on first use.
func ParsePromQL(ctx context.Context, expressions, ruleFiles []string) ([]Expression, error) {
	dir, err := checkout(ctx)
	if err != nil {
		return nil, err
	}
	temporary, err := os.MkdirTemp("", "hquorum-promql-")
	if err != nil {
		return nil, err
	}
	defer os.RemoveAll(temporary)
	binary := filepath.Join(temporary, "promql")
	if err := buildTool(ctx, nil, filepath.Join(dir, "test/harness/peer/promql"), ".", binary); err != nil {
		return nil, err
	}
	cmd := exec.CommandContext(ctx, binary, ruleFiles...)
	cmd.Stdin, cmd.Stderr = strings.NewReader(strings.Join(expressions, "\n")), os.Stderr
	out, err := cmd.Output()
	if err != nil {
		return nil, fmt.Errorf("parse PromQL: %w", err)
	}
	var all []Expression
	return all, json.Unmarshal(out, &all)
}
