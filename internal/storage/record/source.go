package record

import (
	"encoding/binary"
	"regexp"
)

// CopySource marks the tree as a copy of a ZooKeeper that still serves its clients. While it is stored, only
// the process that copies may write.
type CopySource struct {
	// Since is when copying began, in milliseconds since the Unix epoch.
	Since int64
	// Servers lists the ZooKeeper's servers as in its zoo.cfg, or is the address of a standalone server. It
	// is empty if the tree is about to move back to a ZooKeeper.
	Servers string
}

// serverHostPattern finds the host in a line such as server.1=host:2888:3888.
var serverHostPattern = regexp.MustCompile(`(?m)^server\.[^=]+=\[?(.+?)\]?:\d+:\d+$`)

// Names returns the hosts of an ensemble's servers, or the address of a standalone ZooKeeper.
func (s CopySource) Names() []string {
	var names []string
	for _, found := range serverHostPattern.FindAllStringSubmatch(s.Servers, -1) {
		names = append(names, found[1])
	}
	if names == nil && s.Servers != "" {
		return []string{s.Servers}
	}
	return names
}

// Append appends the encoding of s to dst.
func (s CopySource) Append(dst []byte) []byte {
	return append(binary.AppendVarint(append(dst, version), s.Since), s.Servers...)
}

// DecodeCopySource decodes the output of CopySource.Append.
func DecodeCopySource(b []byte) (CopySource, error) {
	c := open(b)
	s := CopySource{Since: c.int64(), Servers: string(c.rest())}
	return decoded(&c, s)
}
