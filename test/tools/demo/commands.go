package main

import (
	"context"
	_ "embed"
	"errors"
	"os"
	"path/filepath"
	"strings"

	"github.com/hquorum/hquorum/internal/base/textfmt"
)

//go:embed pid.sh
var pidScript []byte

func (d *demo) commands() string { return filepath.Join(d.dir, "bin") }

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
		os.Mkdir(d.commands(), 0o755),
		os.Symlink(binary, filepath.Join(d.commands(), "hquorum")),
		os.WriteFile(filepath.Join(d.commands(), "pid"), pidScript, 0o755),
		os.WriteFile(filepath.Join(d.commands(), "client"), []byte(client), 0o755),
	)
}
