package hbasemodel

import (
	"testing"
	"time"

	"github.com/hquorum/hquorum/hbasemodel/payload"
)

func TestExplanations(t *testing.T) {
	const exited = "exited: it deleted its own znode; see its log for the reason"
	const second = time.Second
	for _, c := range []struct {
		name string
		role string // where the znode is
		d    Departure
		want string
	}{
		{"closed", aliveA, Departure{Cause: CauseClosed}, "exited: it closed its session; see its log for the reason"},
		{
			"expired, all told", aliveA,
			Departure{Cause: CauseExpired, TimeoutMs: 90_000, SilenceMs: 30_050, Heard: start.Add(-125 * second)},
			"silent for 2 min 5 s, timeout 90 s; pings had been up to 30 s apart",
		},
		{
			"expired, its process dead", aliveA,
			Departure{Cause: CauseExpired, TimeoutMs: 10_000, SilenceMs: 3300, Heard: start.Add(-10 * second), Connection: ConnectionEnded},
			"silent for 10 s, timeout 10 s; its connection had ended, as when a process dies; pings had been up to 3.3 s apart",
		},
		{
			"expired, its process paused", aliveA,
			Departure{Cause: CauseExpired, TimeoutMs: 10_000, SilenceMs: 3300, Heard: start.Add(-10 * second), Connection: ConnectionOpen},
			"silent for 10 s, timeout 10 s; its connection was open, as when a process is paused (garbage collection) or the network fails; " +
				"pings had been up to 3.3 s apart",
		},
		{
			"known to be paused", aliveA, Departure{Cause: CauseExpired, Connection: ConnectionOpen, Paused: true},
			"paused while its machine still answered; silent for longer than its timeout",
		},
		{
			"its machine lost", aliveA, Departure{Cause: CauseExpired, Connection: ConnectionEnded, MachineLost: start},
			"its machine stopped answering; silent for longer than its timeout",
		},
		{
			"ended by an operator", aliveA,
			Departure{Cause: CauseExpired, Heard: start.Add(-20 * second), MachineLost: start, EndedBy: "joe@zk1"},
			"its machine stopped answering; ended by joe@zk1 with hquorum expire, after 20 s of silence",
		},
		{
			"ended by the option", aliveA,
			Departure{Cause: CauseExpired, Heard: start.Add(-11 * second), EndedBy: "--unreachable-timeout"},
			"its machine stopped answering; ended by --unreachable-timeout after 11 s",
		},
		{
			"expired before its first ping", aliveA, Departure{Cause: CauseExpired, TimeoutMs: 60_000, SilenceMs: 2, Heard: start.Add(-60 * second)},
			"silent for 60 s, timeout 60 s",
		},
		{
			"crashed", aliveA,
			Departure{Cause: CauseExpired, Crashed: true, TimeoutMs: 90_000, Heard: start.Add(-400 * time.Millisecond), Connection: ConnectionEnded},
			"crashed: its connection ended and its port accepts no new ones; noticed after 400 ms, " +
				"the timeout is 90 s",
		},
		{"expired, the last word is not known", aliveA, Departure{Cause: CauseExpired, TimeoutMs: 10_000}, "silent for longer than its timeout of 10 s"},
		{"expired, nothing told", aliveA, Departure{Cause: CauseExpired}, "silent for longer than its timeout"},
		{"a master exits", "/hbase/master", Departure{Cause: CauseWithdrawn}, exited},
		{"an abort", aliveA, Departure{Cause: CauseWithdrawn, Exit: ExitAborted, AbortReason: "IOE"}, "aborted: IOE"},
		{
			"a stop", aliveA, Departure{Cause: CauseWithdrawn, Exit: ExitStopped},
			"stopped: it deleted its own znode, and reported no error to the master",
		},
		{"a region server exits", aliveA, Departure{Cause: CauseWithdrawn}, exited},
		{
			"deleted by a stranger", aliveA, Departure{Cause: CauseDeleted, By: 0x1a2b, ByAddress: "10.0.0.9:4711"},
			"its znode was deleted by session 0x1a2b from 10.0.0.9:4711; the server itself may still be running",
		},
		{"deleted by nobody knows whom", aliveA, Departure{Cause: CauseDeleted}, "its znode was deleted; the server itself may still be running"},
		{
			"deleted by another server", aliveA, Departure{Cause: CauseDeleted, By: 2, ByAddress: "10.0.0.2:1"},
			"its znode was deleted by session 0x2 from 10.0.0.2:1, which is m2,16000,200; the server itself may still be running",
		},
		{
			"deleted by a master that was started again", "/hbase/master", Departure{Cause: CauseDeleted, By: 77, ByAddress: "10.0.0.1:2"},
			"its znode was deleted by session 0x4d from 10.0.0.1:2, which is m1,16000,900, started again at the same address",
		},
		{
			"its shim died", aliveA, Departure{Cause: CauseShimDied, Shim: "s1", TimeoutMs: 40_000},
			"hquorum server s1, which kept its session, stopped, and the session was not resumed within its timeout of 40 s",
		},
		{
			"its shim died, nothing told", aliveA, Departure{Cause: CauseShimDied},
			"the hquorum server that kept its session stopped, and the session was not resumed in time",
		},
		{"unknown", aliveA, Departure{Cause: CauseUnknown}, "cause unknown: the quorum has not reported it"},
	} {
		t.Run(c.name, func(t *testing.T) {
			q, _ := small(t, "/hbase", Options{})
			q.write("/hbase/backup-masters/m1,16000,900", payload.Master{Server: payload.ServerName{Host: "m1", Port: 16000, StartCode: 900}}, 77)
			d := q.departure(c.role, c.d.Cause)
			c.d.Path, c.d.Session, c.d.Since, c.d.Left = d.Path, d.Session, d.Since, start
			q.m.Departed(c.d)
			q.delete(c.role)
			if got := leavers(t, q.m, "/hbase")[0].Explanation; got != c.want {
				t.Errorf("%q, want\n%q", got, c.want)
			}
		})
	}
}
