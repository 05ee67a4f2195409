package config

import (
	"errors"
	"fmt"
	"runtime"
	"time"
)

// minUnreachableTimeout leaves the members time to try other ways to a machine, and to ask the master twice.
const minUnreachableTimeout = 5 * time.Second

func (o *Options) checkUnreachableTimeout() error {
	switch {
	case o.UnreachableTimeout == 0:
	case o.UnreachableTimeout < minUnreachableTimeout:
		return refuseValue(o.flags.Lookup("unreachable-timeout"),
			fmt.Sprintf("is too short: give at least %v, such as 10s, or 0 to turn it off", minUnreachableTimeout))
	case !o.CrashDetection || o.KeepDepartures == 0:
		return errors.New("--unreachable-timeout needs crash detection: " +
			"remove --crash-detection=false and --keep-departures 0")
	case runtime.GOOS != "linux":
		return errors.New("--unreachable-timeout works only on Linux")
	}
	return nil
}
