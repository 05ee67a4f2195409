package znodepaths

import (
	"cmp"
	"regexp"
	"strconv"
)

// serverNamePattern matches host,port,startcode and host:port.
var serverNamePattern = regexp.MustCompile(`^[^,]+,(\d+),(\d+)$|^(?:[^:\[]*|\[.*:.*]):(\d+)$`)

// IsServerName reports whether HBase's master accepts name below the znode rs, that is, whether HBase's
// ServerName.parseServerName parses it without an exception. That allows more forms than region servers write, which
// are all that payload.ParseServerName accepts.
func IsServerName(name string) bool {
	parts := serverNamePattern.FindStringSubmatch(name)
	if parts == nil {
		return false
	}
	_, badPort := strconv.ParseUint(cmp.Or(parts[1], parts[3]), 10, 16)
	_, badStart := strconv.ParseUint(cmp.Or(parts[2], "0"), 10, 63)
	return badPort == nil && badStart == nil
}
