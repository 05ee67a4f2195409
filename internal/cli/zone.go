package cli

import (
	"fmt"
	"path/filepath"
	"strings"
	"time"
)

// zoneOf returns the time zone that the variable TZ names. Go by itself silently uses UTC for anything but the name or
// the file of a zone, such as the POSIX rule JST-9.
func zoneOf(tz string) (*time.Location, error) {
	tz = strings.TrimPrefix(strings.Trim(tz, "\"' \t"), ":")
	if tz == "" || filepath.IsAbs(tz) {
		return time.Local, nil
	}
	zone, err := time.LoadLocation(tz)
	if err != nil {
		return nil, fmt.Errorf("TZ=%s does not name a time zone, so all times are in UTC; use a name such as "+
			"Asia/Tokyo", tz)
	}
	return zone, nil
}
