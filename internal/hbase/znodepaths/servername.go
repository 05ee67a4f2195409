// Package servername says which names HBase's master accepts below the znode rs. These are more than region servers
// write, which is all that payload.ParseServerName reads. The source of truth is HBase's ServerName.parseServerName.
// It is safe for concurrent use.
package znodepaths

import (
	"cmp"
	"regexp"
	"strconv"
)

// forms matches host,port,startcode and host:port.
var forms = regexp.MustCompile(`^[^,]+,(\d+),(\d+)$|^(?:[^:\[]*|\[.*:.*]):(\d+)$`)

// IsServerName reports whether HBase parses a name without an exception.
func IsServerName(name string) bool {
	parts := forms.FindStringSubmatch(name)
	if parts == nil {
		return false
	}
	_, badPort := strconv.ParseUint(cmp.Or(parts[1], parts[3]), 10, 16)
	_, badStart := strconv.ParseUint(cmp.Or(parts[2], "0"), 10, 63)
	return badPort == nil && badStart == nil
}
