package payload

import "strings"

// Message is the decoded data of a znode: one of the structs of this package, by value.
type Message interface {
	// Summary describes it in one line, without control characters.
	Summary() string
}

// Value is the result of Decode.
type Value struct {
	// Frame has the writer and the undecoded body.
	Frame Frame
	// Message is nil after an error, and for a znode that Decode does not know.
	Message Message
	// Err says why the data could not be decoded. It matches one of this package's errors.
	Err error
}

// Decode decodes a znode by its path below the cluster's parent, such as "rs/a,16020,1700000000000". It knows the
// znodes of masters, region servers, hbase:meta, tables and namespaces, and "hbaseid" and "running". Package
// hbasemodel has views of the others.
func Decode(rel string, data []byte) (v Value) {
	if v.Frame, v.Err = Open(data); v.Err != nil {
		return v
	}
	dir, name, below := strings.Cut(strings.TrimPrefix(rel, "/"), "/")
	switch child := name != "" && !strings.Contains(name, "/"); {
	case !below && dir == "master", child && dir == "backup-masters":
		return decodeAs(v, DecodeMaster)
	case child && dir == "rs":
		return decodeAs(v, DecodeRegionServerInfo)
	case !below && (dir == "meta-region-server" || strings.HasPrefix(dir, "meta-region-server-")):
		return decodeAs(v, DecodeMetaRegionServer)
	case child && dir == "table":
		return decodeAs(v, DecodeTable)
	case child && dir == "namespace":
		return decodeAs(v, DecodeNamespace)
	case !below && dir == "hbaseid":
		return decodeAs(v, DecodeClusterID)
	case !below && dir == "running":
		return decodeAs(v, DecodeClusterUp)
	}
	return v
}

func decodeAs[M Message](v Value, decode func([]byte) (M, Form, error)) Value {
	m, _, err := decode(v.Frame.Body)
	if v.Err = err; err == nil {
		v.Message = m
	}
	return v
}
