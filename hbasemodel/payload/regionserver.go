package payload

import (
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// RegionServerInfo is HBase.proto's RegionServerInfo: the data of rs/*, 1.x to
// 3.x (HRegionServer.createMyEphemeralNode).
type RegionServerInfo struct {
	// InfoPort is the port of the web UI; 0 or -1 where there is none.
	InfoPort int32 `json:"infoPort"`
	// Version is nil where the server did not say.
	Version *VersionInfo `json:"version,omitempty"`
	Unknown Bytes        `json:"unknown,omitempty"`
}

// VersionInfo is HBase.proto's VersionInfo: the build that a server runs. Dates
// are as the build machine printed them, in its own language.
type VersionInfo struct {
	Version  string `json:"version,omitempty"`
	URL      string `json:"url,omitempty"`
	Revision string `json:"revision,omitempty"`
	User     string `json:"user"`
	Date     string `json:"date,omitempty"`
	Checksum string `json:"checksum,omitempty"`
	// Major and Minor are 0 where the server did not say.
	Major   uint32 `json:"major,omitempty"`
	Minor   uint32 `json:"minor,omitempty"`
	Unknown Bytes  `json:"unknown,omitempty"`
}

// DecodeRegionServerInfo reads a body. Like HBase's RegionServerTracker, it ignores one that does not begin with
// "PBUF". Programs that pose as a replication peer register without data.
func DecodeRegionServerInfo(body []byte) (RegionServerInfo, Form, error) {
	if form := formOf(body); form != FormPBUF {
		return RegionServerInfo{}, form, nil
	}
	return decodePBUF(body, func(p *pb.RegionServerInfo) RegionServerInfo {
		return RegionServerInfo{p.GetInfoPort(), versionInfo(p.VersionInfo), codec.Unknown(p)}
	})
}

func versionInfo(p *pb.VersionInfo) *VersionInfo {
	if p == nil {
		return nil
	}
	return &VersionInfo{
		p.GetVersion(), p.GetUrl(), p.GetRevision(), p.GetUser(), p.GetDate(), p.GetSrcChecksum(),
		p.GetVersionMajor(), p.GetVersionMinor(), codec.Unknown(p),
	}
}

// AppendBody implements Encodable.
func (r RegionServerInfo) AppendBody(dst []byte) []byte {
	p := &pb.RegionServerInfo{InfoPort: &r.InfoPort}
	if r.Version != nil {
		p.VersionInfo = r.Version.message()
	}
	return codec.AppendPBUF(dst, p, r.Unknown)
}

func (v *VersionInfo) message() *pb.VersionInfo {
	p := &pb.VersionInfo{
		Version: &v.Version, Url: &v.URL, Revision: &v.Revision, User: &v.User, Date: &v.Date, SrcChecksum: &v.Checksum,
	}
	if v.Major != 0 || v.Minor != 0 {
		p.VersionMajor, p.VersionMinor = &v.Major, &v.Minor
	}
	p.ProtoReflect().SetUnknown(protoreflect.RawFields(v.Unknown))
	return p
}

// Summary implements Message.
func (r RegionServerInfo) Summary() string {
	if r.Version == nil {
		return infoPort(r.InfoPort)
	}
	return infoPort(r.InfoPort) + ", HBase " + codec.Clean(r.Version.Version)
}
