package cli

import (
	"bufio"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/mattn/go-isatty"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/snapshot"
	"github.com/hquorum/hquorum/internal/zk/datatree"
	"github.com/hquorum/hquorum/shim/znode"
)

func snapshotInspectCommand() *cobra.Command {
	var recursive bool
	var other string
	var out output
	cmd := &cobra.Command{
		Use:   "inspect FILE [PATH]",
		Short: "Check a snapshot, and show what is in it",
		Long: `Checks a snapshot and shows when and from what it was made, how much it contains, the largest
znodes and the HBase clusters. With PATH it shows that znode and its children; -R lists everything
below it. --diff shows what has changed since an earlier snapshot. Secrets are not shown.
The FILE - stands for standard input.

Exit code: 0 the file is complete; 1 it is not, or the znode does not exist.`,
		Example: `  hquorum snapshot inspect hquorum.snap
  hquorum snapshot inspect hquorum.snap /hbase/master
  hquorum snapshot inspect -R hquorum.snap /hbase/rs
  hquorum snapshot inspect --diff yesterday.snap today.snap /hbase -o json`,
		Args: cobra.RangeArgs(1, 2),
		ValidArgsFunction: func(_ *cobra.Command, args []string, last string) ([]string, cobra.ShellCompDirective) {
			if len(args) != 1 {
				return nil, cobra.ShellCompDirectiveDefault
			}
			return completeZnode(args[0], last)
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "-" && other == "-" {
				return errors.New("only one of the two snapshots can come from standard input")
			}
			t, err := openSnapshot(args[0])
			if err != nil {
				return err
			}
			path, chosen := znode.Root, len(args) > 1
			if chosen {
				path = znode.Path(args[1])
			}
			w := cmd.OutOrStdout()
			if other != "" {
				from, err := openSnapshot(other)
				if err != nil {
					return err
				}
				changes := snapshot.Compare(from, t, path)
				return out.print(w, changes, func(row func(...any)) {
					for _, c := range changes {
						row(c.Change, c.Path)
					}
				})
			}
			switch {
			case t.Node(path) == nil:
				return fmt.Errorf("%s: there is no znode %s", args[0], path)
			case recursive:
				paths := []string{}
				t.Walk(path, func(p znode.Path, _ *datatree.Node) { paths = append(paths, string(p)) })
				return out.print(w, paths, func(row func(...any)) {
					for _, p := range paths {
						row(p)
					}
				})
			case chosen:
				z := describeZnode(t, path)
				return out.print(w, z, func(row func(...any)) { showDescription(z, row) })
			}
			s := summarise(t)
			return out.print(w, s, func(row func(...any)) { showSummary(s, row) })
		},
	}
	flags := cmd.Flags()
	flags.BoolVarP(&recursive, "recursive", "R", false, "list all znodes at and below PATH")
	flags.StringVar(&other, "diff", "", "show what has changed since this earlier `file`")
	out.Register(cmd)
	return cmd
}

func openSnapshot(name string) (t *snapshot.Tree, err error) {
	err = readSnapshot(name, func(in io.Reader) (err error) {
		t, err = snapshot.Open(in)
		return err
	})
	return t, err
}

// readSnapshot passes a file to read, or standard input if name is "-".
func readSnapshot(name string, read func(io.Reader) error) (err error) {
	file := os.Stdin
	if name == "-" {
		name = "standard input"
	} else {
		file, err = os.Open(name)
		if err != nil {
			return err
		}
		defer file.Close()
	}
	if isatty.IsTerminal(file.Fd()) {
		return errTerminal
	}
	err = read(bufio.NewReaderSize(file, 1<<20))
	if err != nil {
		return fmt.Errorf("%s: %w", name, err)
	}
	return nil
}

// completeZnode completes paths in a snapshot.
func completeZnode(name, last string) ([]string, cobra.ShellCompDirective) {
	t, err := openSnapshot(name)
	if err != nil || !strings.HasPrefix(last, "/") {
		return []string{"/"}, cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
	}
	parent := znode.Path(last[:max(strings.LastIndexByte(last, '/'), 1)])
	var found []string
	for _, child := range t.Children[parent] {
		if p := string(parent.Child(child)); strings.HasPrefix(p, last) {
			found = append(found, p)
		}
	}
	return found, cobra.ShellCompDirectiveNoSpace | cobra.ShellCompDirectiveNoFileComp
}
