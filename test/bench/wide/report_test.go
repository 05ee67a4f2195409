package wide

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// cost is the result of one call at one size.
type cost struct {
	took            time.Duration
	member, command usage
	wait            time.Duration // the longest latency of the writing client
}

func (c cost) cheap() bool {
	return c.member.cpu+c.command.cpu < 1500*time.Millisecond && c.wait <= 100*time.Millisecond
}

// worst returns the higher of each figure.
func (c cost) worst(d cost) cost {
	higher := func(a, b usage) usage { return usage{max(a.cpu, b.cpu), max(a.memory, b.memory)} }
	return cost{max(c.took, d.took), higher(c.member, d.member), higher(c.command, d.command), max(c.wait, d.wait)}
}

// report has the costs of each call, one for each size.
type report struct {
	names []string
	rows  map[string][]cost
}

func (r *report) add(name string, c cost) {
	if r.rows[name] == nil {
		r.names = append(r.names, name)
	}
	r.rows[name] = append(r.rows[name], c)
}

// print prints a table in Markdown. With fold, the calls that are cheap at all sizes share one row.
func (r *report) print(fold bool) {
	fmt.Printf("\n| sizes %s | s | member: CPU s | MiB | command: CPU s | MiB | longest wait, ms |\n", *sizes)
	fmt.Println("|---|--:|--:|--:|--:|--:|--:|")
	var rest []cost
	folded := 0
	for _, name := range r.names {
		costs := r.rows[name]
		if !fold || slices.ContainsFunc(costs, func(c cost) bool { return !c.cheap() }) {
			printRow(name, costs)
			continue
		}
		folded++
		for i, c := range costs {
			if i == len(rest) {
				rest = append(rest, c)
			}
			rest[i] = rest[i].worst(c)
		}
	}
	if folded > 0 {
		printRow(fmt.Sprintf("the worst of %d other calls", folded), rest)
	}
}

func printRow(name string, costs []cost) {
	var columns [6][]string
	for _, c := range costs {
		figures := fmt.Sprintf("%.1f %.2f %d %.2f %d %d", c.took.Seconds(), c.member.cpu.Seconds(), c.member.memory>>20,
			c.command.cpu.Seconds(), c.command.memory>>20, c.wait.Milliseconds())
		for i, figure := range strings.Fields(figures) {
			columns[i] = append(columns[i], figure)
		}
	}
	for _, column := range columns {
		name += " | " + strings.Join(column, " / ")
	}
	fmt.Println("|", name, "|")
}
