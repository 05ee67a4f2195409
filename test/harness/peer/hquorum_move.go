package peer

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"
)

// follows reports whether a server started by `hquorum join` follows its ZooKeeper, or is on
// standby because another server does.
func (h *Hquorum) follows() bool { return h.Said("following the ZooKeeper") || h.Said("on standby") }

// Move runs `hquorum move` with the extra arguments args for a server started with HquorumOptions.Join. It stops the
// ZooKeeper servers when the command asks for that, the leader last. progress receives the command's output.
//
// The leader may step down between the death of its last follower and hquorum's last request. hquorum then has to
// refuse the move. Move follows the advice in that refusal: it restarts the followers and tries again, at most twice.
func (h *Hquorum) Move(ctx context.Context, servers []*ZooKeeper, progress Progress, args ...string) error {
	dead := func(z *ZooKeeper) bool { return !z.Alive() }
	running := slices.DeleteFunc(slices.Clone(servers), dead)
	for retries := 2; ; retries-- {
		err := h.moveOnce(ctx, servers, progress, args)
		if err == nil || retries == 0 || !strings.Contains(err.Error(), "ended before it had confirmed") {
			return err
		}
		progress.say("%v", err)
		if err := restartAll(slices.DeleteFunc(slices.Clone(running), (*ZooKeeper).Alive)); err != nil {
			return err
		}
		check := slices.Concat([]string{"move", "--data-dir", h.DataDir(), "--dry-run"}, args)
		if err := h.awaitReady(ctx, time.Minute, func() bool { return h.Command(ctx, check...) == nil }); err != nil {
			return err
		}
	}
}

func (h *Hquorum) moveOnce(ctx context.Context, servers []*ZooKeeper, progress Progress, args []string) error {
	cmd := exec.CommandContext(ctx, h.Binary(), append([]string{"move", "--data-dir", h.DataDir()}, args...)...)
	out, err := cmd.StdoutPipe()
	if err != nil {
		return err
	}
	var failed strings.Builder
	cmd.Stderr = &failed
	if err := cmd.Start(); err != nil {
		return err
	}
	var leader *ZooKeeper
	for lines := bufio.NewScanner(out); lines.Scan(); {
		progress.say("%s", lines.Text())
		switch {
		case strings.Contains(lines.Text(), "stop the ZooKeeper"):
			if leader, err = killFollowers(servers); err != nil {
				return err
			}
			if len(servers) > 1 {
				continue
			}
		case !strings.Contains(lines.Text(), ": the copy has all its changes"):
			continue
		}
		if leader != nil {
			if err := leader.Kill(); err != nil {
				return err
			}
		}
	}
	if err := cmd.Wait(); err != nil {
		return fmt.Errorf("%w: %s", err, failed.String())
	}
	h.joins = false // it serves clients now
	return nil
}

// killFollowers kills all servers except the leader. It returns the leader, or nil if there is none.
func killFollowers(servers []*ZooKeeper) (leader *ZooKeeper, err error) {
	for _, z := range servers {
		if !z.Alive() {
			continue
		}
		out, err := FourLetters(z.Addr(), "srvr")
		if err != nil {
			return nil, err
		}
		if strings.Contains(out, "Mode: leader") {
			leader = z
		} else if err := z.Kill(); err != nil {
			return nil, err
		}
	}
	return leader, nil
}

// Command runs hquorum with args. If the command fails, the error includes its output.
func (h *Hquorum) Command(ctx context.Context, args ...string) error {
	out, err := exec.CommandContext(ctx, h.Binary(), args...).CombinedOutput()
	if err != nil {
		return fmt.Errorf("hquorum %s: %w: %s", args[0], err, out)
	}
	return nil
}

// Leave runs `hquorum leave`, which writes the data directory of the first ZooKeeper server, and
// copies that data to the remaining ones. Then it stops this server and others, which belong to the
// same quorum, and restarts the ZooKeeper servers.
func (h *Hquorum) Leave(ctx context.Context, servers []*ZooKeeper, progress Progress, others ...*Hquorum) error {
	written := filepath.Join(servers[0].Dir, "data")
	out, err := exec.CommandContext(ctx, h.Binary(), "leave", "--extended-types", "--data-dir", h.DataDir(), written).CombinedOutput()
	if err != nil {
		return fmt.Errorf("hquorum leave: %w: %s", err, out)
	}
	for line := range strings.Lines(string(out)) {
		progress.say("%s", strings.TrimSpace(line))
	}
	for _, z := range servers[1:] {
		out, err := exec.CommandContext(ctx, "cp", "-r", filepath.Join(written, "version-2"), filepath.Join(z.Dir, "data")).CombinedOutput()
		if err != nil {
			return fmt.Errorf("copying the ZooKeeper's data: %w: %s", err, out)
		}
	}
	for _, h := range append(others, h) {
		if err := h.Stop(); err != nil {
			return err
		}
	}
	return restartAll(servers)
}

// restartAll restarts servers concurrently, because none of them serves without a majority.
func restartAll(servers []*ZooKeeper) error {
	failed := make([]error, len(servers))
	var starting sync.WaitGroup
	for i, z := range servers {
		starting.Go(func() { failed[i] = z.Restart() })
	}
	starting.Wait()
	return errors.Join(failed...)
}
