package config

import (
	"cmp"
	"fmt"
	"strconv"
	"time"
)

// LongerSessions says what follows if hquorum grants longer sessions than the ZooKeeper that it replaces.
const LongerSessions = "programs that ask for long sessions, such as Hive, will stay registered longer after a crash"

// longestSession returns ZooKeeper's maxSessionTimeout, whose default is 20 ticks. HBase has a default of its own.
func (z *zooCfg) longestSession() time.Duration {
	const defaultTick, hbaseDefault = "3000", 90 * time.Second
	given, _ := strconv.Atoi(z.said["maxSessionTimeout"]) // the options report a bad number
	tick, _ := strconv.Atoi(cmp.Or(z.said["tickTime"], defaultTick))
	switch {
	case given > 0:
		return time.Duration(given) * time.Millisecond
	case z.siteNames != nil:
		return hbaseDefault
	}
	return 20 * time.Duration(tick) * time.Millisecond
}

// CompareSessions returns a warning if o grants longer sessions than the ZooKeeper of the zoo.cfg.
func (f Found) CompareSessions(o Options) []string {
	if f.maxSession <= 0 || o.MaxSessionTimeout <= f.maxSession {
		return nil
	}
	return []string{fmt.Sprintf("maxSessionTimeout is %d in ZooKeeper and %d in hquorum; %s; to keep ZooKeeper's "+
		"value, add --max-session-timeout %[1]d",
		f.maxSession.Milliseconds(), o.MaxSessionTimeout.Milliseconds(), LongerSessions)}
}
