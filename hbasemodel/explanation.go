package hbasemodel

import (
	"cmp"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/base/textfmt"
)

// explain says in a sentence why a server left. by is the server that deleted the
// znode, if it was one of the cluster.
func (l *Leaver) explain(by payload.ServerName) string {
	if l.Exit == ExitAborted { // it may have died before it could give up its znode
		return "aborted: " + cmp.Or(l.AbortReason, "see its log for the reason")
	}
	switch l.Cause {
	case CauseClosed:
		return l.exit("it closed its session")
	case CauseExpired:
		if !l.Returned.IsZero() {
			return "taken for crashed by mistake: its connection ended and its port accepted no new ones, " +
				"but it came back " + textfmt.Duration(max(l.Returned.Sub(l.Left), 0)) + " later"
		}
		if l.EndedBy == "--unreachable-timeout" {
			return machineLost + "; ended by " + l.EndedBy + " after " + textfmt.Duration(l.Left.Sub(l.Heard))
		}
		if l.EndedBy != "" {
			return l.machine() + "ended by " + l.EndedBy + " with hquorum expire, after " +
				textfmt.Duration(l.Left.Sub(l.Heard)) + " of silence"
		}
		if l.Crashed {
			return l.Words() + ": its connection ended and its port accepts no new ones; noticed after " +
				textfmt.Duration(l.Left.Sub(l.Heard)) + ", the timeout is " + textfmt.Duration(millis(l.TimeoutMs))
		}
		return l.machine() + l.silence()
	case CauseWithdrawn:
		if l.Role == RoleBackupMaster {
			return "elected: it deleted its own znode, as a backup master does when it becomes the active one"
		}
		return l.exit("it deleted its own znode")
	case CauseDeleted:
		return l.deletion(by)
	case CauseShimDied:
		if l.EndedBy != "" {
			return "left when the quorum went back to older data (" + l.EndedBy + ")"
		}
		shim := "the hquorum server that kept its session"
		if name := l.Keeper(); name != "" {
			shim = "hquorum server " + name + ", which kept its session,"
		}
		return l.machine() + shim + " stopped, and the session was not resumed" + within(l.TimeoutMs) + l.lockout()
	}
	return "cause unknown: the quorum has not reported it"
}

const machineLost = "its machine stopped answering"

// machine returns a prefix that tells a pause from a lost machine, or "" if the quorum could not tell.
func (l *Leaver) machine() string {
	switch {
	case !l.MachineLost.IsZero():
		return machineLost + "; "
	case l.Paused:
		return "paused while its machine still answered; "
	}
	return ""
}

func (l *Leaver) silence() string {
	text := "silent for longer than its timeout"
	switch silent := l.Left.Sub(l.Heard); {
	case l.Heard.IsZero() || silent <= 0:
		if l.TimeoutMs > 0 {
			text += " of " + textfmt.Duration(millis(l.TimeoutMs))
		}
	default:
		text = "silent for " + textfmt.Duration(silent)
		if l.TimeoutMs > 0 {
			text += ", timeout " + textfmt.Duration(millis(l.TimeoutMs))
		}
	}
	if l.Limit != "" {
		return text + l.lockout()
	}
	switch {
	case !l.MachineLost.IsZero(): // that explains either state
	case l.Connection == ConnectionEnded:
		text += "; its connection had ended, as when a process dies"
	case l.Connection == ConnectionOpen && !l.Paused:
		text += "; its connection was open, as when a process is paused (garbage collection) or the network fails"
	}
	if l.SilenceMs > l.TimeoutMs/10 { // else it left before its first ping
		text += "; pings had been up to " + textfmt.Duration(millis(l.SilenceMs)) + " apart"
	}
	return text
}

// lockout names the limit that may have kept the server out, if there was one.
func (l *Leaver) lockout() string {
	if l.Limit == "" {
		return ""
	}
	return "; the limit --" + l.Limit + " turned away connections from its machine"
}

// exit explains the departure of a server that gave up its znode. how is what the quorum saw.
func (l *Leaver) exit(how string) string {
	if l.Exit == ExitStopped {
		return "stopped: " + how + ", and reported no error to the master"
	}
	return "exited: " + how + "; see its log for the reason"
}

func (l *Leaver) deletion(by payload.ServerName) string {
	text := "its znode was deleted"
	if l.By != 0 {
		text += " by session " + l.By.String()
	}
	if l.ByAddress != "" {
		text += " from " + l.ByAddress
	}
	switch {
	case by == (payload.ServerName{}):
	case by != l.Server && by.SameAddress(l.Server):
		return text + ", which is " + by.String() + ", started again at the same address"
	default:
		text += ", which is " + by.String()
	}
	if l.Session == 0 {
		return text + "; it was not ephemeral"
	}
	if l.Connection == ConnectionEnded {
		return text + "; its connection had ended before, as when a process dies"
	}
	return text + "; the server itself may still be running"
}

func within(timeout int64) string {
	if timeout <= 0 {
		return " in time"
	}
	return " within its timeout of " + textfmt.Duration(millis(timeout))
}

func millis(ms int64) time.Duration { return time.Duration(ms) * time.Millisecond }
