package monitor

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/hquorum/hquorum/hbasemodel"
	"github.com/hquorum/hquorum/hbasemodel/payload"
	"github.com/hquorum/hquorum/internal/hbase/znodes"
)

// Znode is one znode, and what it means.
type Znode struct {
	Path string `json:"path"`
	Stat Stat   `json:"stat"`
	// ACL says who may do what, nil where the quorum does not tell.
	ACL []hbasemodel.ACLEntry `json:"acl,omitempty"`
	// Children are their names, sorted.
	Children []string `json:"children"`
	// Cluster is the parent of the cluster that the znode belongs to, empty for
	// none that is known.
	Cluster string `json:"cluster,omitempty"`
	// Decoded is nil outside of clusters, and for what HBase does not know if it is
	// secret.
	Decoded *Decoded `json:"decoded,omitempty"`
	// Null: the data are null, which is not the same as empty.
	Null bool `json:"null,omitempty"`
	// Secret: the data are not shown as they are, since they hold secrets or may, or
	// since the ACL does not let everybody read them: whoever asks here proves nothing.
	Secret bool `json:"secret,omitempty"`
	// Text is the beginning of the data where they are text, Hex where they are
	// not, at most 4 KiB of them. Truncated: there is more.
	Text      string `json:"text,omitempty"`
	Hex       string `json:"hex,omitempty"`
	Truncated bool   `json:"truncated,omitempty"`
}

// Stat is what the quorum says about a znode; the names are ZooKeeper's.
type Stat struct {
	Czxid          int64                `json:"czxid"`
	Mzxid          int64                `json:"mzxid"`
	Ctime          time.Time            `json:"ctime,omitzero"`
	Mtime          time.Time            `json:"mtime,omitzero"`
	Version        int32                `json:"version"`
	EphemeralOwner hbasemodel.SessionID `json:"ephemeralOwner,omitzero"`
	NumChildren    int32                `json:"numChildren"`
	DataLength     int                  `json:"dataLength"`
}

// Decoded is what the data of one of HBase's znodes mean.
type Decoded struct {
	Kind znodes.Kind  `json:"kind"`
	Form payload.Form `json:"form"`
	// Framed and Writer say who wrote the data; gohbase and asynchbase read only
	// what is framed.
	Framed bool   `json:"framed"`
	Writer string `json:"writer,omitempty"`
	// Summary says it in one line.
	Summary string `json:"summary"`
	// Message holds all that was read, nil where nothing could be.
	Message json.RawMessage `json:"message,omitempty"`
	// Problem is why the data mean nothing, empty if they do.
	Problem string `json:"problem,omitempty"`
}

// Znode asks for the znode at path. The error matches hbasemodel.ErrNoZnode,
// hbasemodel.ErrHidden, hbasemodel.ErrBadPath or ErrAway, or says why the quorum could not answer.
func (l *Monitor) Znode(ctx context.Context, path string) (*Znode, error) {
	return Znodes(l)(ctx, path)
}

// ZnodeFunc is Monitor.Znode for one goroutine.
type ZnodeFunc = func(ctx context.Context, path string) (*Znode, error)

// Znodes returns l.Znode for an answer with many znodes. It reads the ACL of each ancestor only once.
func Znodes(l *Monitor) ZnodeFunc {
	s := l.checkACLsUntimed(context.Background())
	return func(ctx context.Context, path string) (*Znode, error) {
		if err := l.away(); err != nil {
			return nil, err
		}
		s.ctx = ctx
		z, children, err := s.read(path)
		if err != nil {
			return nil, err
		}
		return l.show(z, children)
	}
}

// Data returns all the data of a znode. It returns the same errors as Znode, and hbasemodel.ErrHidden for a secret.
func (l *Monitor) Data(ctx context.Context, path string) ([]byte, error) {
	if err := l.away(); err != nil {
		return nil, err
	}
	z, _, err := l.checkACLsUntimed(ctx).read(path)
	if err != nil {
		return nil, err
	}
	if secret(path) || !l.showsData(&z) {
		return nil, fmt.Errorf("%s %w: its data is secret", path, hbasemodel.ErrHidden)
	}
	return z.Data, nil
}

// show says what a znode means, without secrets.
func (l *Monitor) show(z hbasemodel.Znode, children []string) (*Znode, error) {
	if children == nil {
		children = []string{}
	}
	shown := &Znode{
		Path: z.Path, Children: children, ACL: identities(z.ACL), Null: z.Data == nil,
		Secret: secret(z.Path) || !l.showsData(&z),
		Stat: Stat{
			Czxid: z.Stat.Czxid, Mzxid: z.Stat.Mzxid, Ctime: z.Stat.Ctime, Mtime: z.Stat.Mtime, Version: z.Stat.Version,
			EphemeralOwner: hbasemodel.SessionID(z.Stat.EphemeralOwner), NumChildren: z.Stat.NumChildren, DataLength: len(z.Data),
		},
	}
	if !shown.Secret {
		shown.preview(z.Data)
	}
	parent, rel, ok := l.clusterOf(z.Path)
	if !ok {
		if !shown.Secret {
			shown.Decoded = describeProgramZnode(z.Path, z.Data)
		}
		return shown, nil
	}
	shown.Cluster = parent
	var err error
	if shown.Decoded, err = decode(rel, z.Data); err != nil {
		return nil, fmt.Errorf("%s: %w", z.Path, err)
	}
	if shown.Secret && shown.Decoded.Kind == znodes.KindUnknown {
		shown.Decoded = nil // what is said of those are the data themselves
	}
	return shown, nil
}

// hiddenNow reports of a znode of the past whether not everybody may read it now, or could before its deletion.
func (l *Monitor) hiddenNow(path string) bool {
	r := absent
	if l.o.Present != nil {
		r = l.o.Present.accessTo(context.Background(), path)
	}
	return r == denied || r == unknown || l.protectedLater(context.Background(), path)
}

// clusterOf finds the cluster that a path is in.
func (l *Monitor) clusterOf(path string) (parent, rel string, ok bool) {
	for _, c := range l.model.Clusters() {
		rest, below := strings.CutPrefix(path, c.Parent)
		if below && (rest == "" || rest[0] == '/') && len(c.Parent) > len(parent) {
			parent, rel, ok = c.Parent, strings.TrimPrefix(rest, "/"), true
		}
	}
	return parent, rel, ok
}

func decode(rel string, data []byte) (*Decoded, error) {
	v := znodes.Decode(rel, data)
	d := &Decoded{Kind: v.Kind, Form: v.Form, Framed: v.Framed, Writer: v.Writer, Summary: v.Summary()}
	if v.Err != nil {
		d.Problem = v.Err.Error()
	}
	if v.Message != nil {
		message, err := json.Marshal(v.Message)
		if err != nil {
			return nil, err
		}
		d.Message = message
	}
	return d, nil
}

// secret says that the data at a path may not be shown as they are, wherever a
// cluster may be.
func secret(path string) bool {
	for rel := path; rel != ""; {
		_, rel, _ = strings.Cut(rel, "/")
		if znodes.Decode(rel, nil).Kind.Secret() {
			return true
		}
	}
	return false
}

// showsData reports whether the reader of l may see a znode's data as it is.
func (l *Monitor) showsData(z *hbasemodel.Znode) bool {
	return l.o.OwnSession || z.Public() && !l.hiddenNow(z.Path)
}

// identities gives who may do what, without the hashes of passwords.
func identities(acl []hbasemodel.ACLEntry) []hbasemodel.ACLEntry {
	shown := slices.Clone(acl)
	for i, e := range shown {
		if user, _, hashed := strings.Cut(e.ID, ":"); hashed && e.Scheme == "digest" {
			shown[i].ID = user
		}
	}
	return shown
}

// mostShown bounds a preview, in bytes of data.
const mostShown = 4096

// preview shows the beginning of the data.
func (z *Znode) preview(data []byte) {
	head := data[:min(len(data), mostShown)]
	z.Truncated = len(head) < len(data)
	text := head
	for cut := 1; z.Truncated && cut < utf8.UTFMax && !utf8.Valid(text); cut++ { // the cut may be inside of a letter
		text = head[:len(head)-cut]
	}
	if isText(text) {
		z.Text = string(text)
		return
	}
	z.Hex = hex.EncodeToString(head)
}

// isJoiner reports whether r is one of the invisible characters of ordinary text: a zero-width joiner or non-joiner,
// or a byte order mark.
func isJoiner(r rune) bool { return r == '\u200c' || r == '\u200d' || r == '\ufeff' }

func isText(data []byte) bool {
	for rest := data; len(rest) > 0; {
		r, size := utf8.DecodeRune(rest)
		if r == utf8.RuneError && size == 1 || !unicode.IsPrint(r) && !unicode.IsSpace(r) && !isJoiner(r) {
			return false
		}
		rest = rest[size:]
	}
	return true
}
