package cli

import (
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/internal/member/peers"
)

func secretCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "secret [FILE]",
		Short: "Make the secret that the members of a quorum share",
		Long: `Makes a random secret for --secret-file, and writes it to a new FILE or to standard output. Make it
once, and copy it to all members. They derive their TLS from it, and anyone who has it can join the
quorum and read everything.

Only the owner can read FILE. If you run this as root and there is a user hquorum, that is the owner.
Members ignore comments in the file: lines that begin with "# ".`,
		Example: `  hquorum secret /etc/hquorum/secret
  hquorum secret | kubectl create secret generic hquorum --from-file=secret=/dev/stdin`,
		Args: cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) == 0 {
				_, err := cmd.OutOrStdout().Write(peers.NewSecret())
				return err
			}
			return writeSecret(args[0])
		},
	}
}

func writeSecret(path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return fmt.Errorf("%s exists, and members may use it: to change the secret, append the same new one to it "+
			"on all members, restart them one at a time, then keep only the new one, and restart them again", path)
	}
	if err != nil {
		return err
	}
	_, err = file.Write(peers.NewSecret())
	if err = errors.Join(err, giveToService(file.Chown), file.Sync(), file.Close()); err != nil {
		return errors.Join(err, os.Remove(path))
	}
	return nil
}
