package znodes

import (
	"fmt"

	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/codec"
	"github.com/hquorum/hquorum/internal/hbase/pb"
)

// VisibilityLabels is VisibilityLabels.proto's VisibilityLabelsRequest: the
// data of visibility/labels, 1.x to 3.x with the VisibilityController.
type VisibilityLabels struct {
	Labels  []Label       `json:"labels"`
	Unknown payload.Bytes `json:"unknown,omitempty"`
}

// Label is VisibilityLabel. Users' authorizations name it by its ordinal.
type Label struct {
	Label   string `json:"label"`
	Ordinal uint32 `json:"ordinal"`
}

// DecodeVisibilityLabels reads a body. HBase makes the znode empty.
func DecodeVisibilityLabels(body []byte) (VisibilityLabels, payload.Form, error) {
	return decodeFilled(body, func(p *pb.VisibilityLabelsRequest) VisibilityLabels {
		return VisibilityLabels{codec.Each(p.VisLabel, label), codec.Unknown(p)}
	})
}

func label(p *pb.VisibilityLabel) Label { return Label{string(p.Label), p.GetOrdinal()} }

// Summary implements Message.
func (v VisibilityLabels) Summary() string {
	if len(v.Labels) == 0 {
		return "none"
	}
	return codec.List(v.Labels, func(l Label) string { return l.Label })
}

// Authorizations is MultiUserAuthorizations: the data of visibility/user_auths.
type Authorizations struct {
	Users   []UserAuthorizations `json:"users"`
	Unknown payload.Bytes        `json:"unknown,omitempty"`
}

// UserAuthorizations are the ordinals of the labels that one user may see.
type UserAuthorizations struct {
	User   string   `json:"user"`
	Labels []uint32 `json:"labels"`
}

// DecodeAuthorizations reads a body. HBase makes the znode empty.
func DecodeAuthorizations(body []byte) (Authorizations, payload.Form, error) {
	return decodeFilled(body, func(p *pb.MultiUserAuthorizations) Authorizations {
		return Authorizations{codec.Each(p.UserAuths, userAuthorizations), codec.Unknown(p)}
	})
}

func userAuthorizations(p *pb.UserAuthorizations) UserAuthorizations {
	return UserAuthorizations{string(p.User), p.Auth}
}

// Summary implements Message.
func (a Authorizations) Summary() string {
	if len(a.Users) == 0 {
		return "none"
	}
	return codec.List(a.Users, func(u UserAuthorizations) string { return fmt.Sprintf("%s %d", u.User, u.Labels) })
}
