package cli

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/url"
	"path"
	"strconv"
	"strings"

	"github.com/dustin/go-humanize"
	"github.com/spf13/cobra"

	"github.com/hquorum/hquorum/api"
	"github.com/hquorum/hquorum/internal/monitor"
)

func znodeCommand(e environment) *cobra.Command {
	var raw, dump bool
	cmd := &cobra.Command{
		Use: "znode PATH", Short: "Show a znode and what it means",
		Long: `Shows a znode: what its data means, who wrote it, and its stat.

It never shows HBase's token keys. A znode that its ACL protects is shown only to root on a server,
or with --zk and a login that may read it.`,
		Example: `  hquorum znode /hbase/master
  hquorum znode /hbase/meta-region-server -o json | jq .decoded.message
  hquorum znode /hbase/running --hex
  hquorum znode /hbase/hbaseid --raw > hbaseid.bin`,
		Args: cobra.ExactArgs(1),
	}
	flags := cmd.Flags()
	flags.BoolVar(&dump, "hex", false, "print the data as a hex dump")
	flags.BoolVar(&raw, "raw", false, "print the data unchanged")
	return e.apiCommand(cmd, &options{}, func(ctx context.Context, j *job, args []string) error {
		if raw && dump {
			return errors.New("--raw and --hex: give one of them")
		}
		body, err := j.get(ctx, "/znode", url.Values{"path": {args[0]}})
		if err != nil {
			return err
		}
		if !raw && !dump {
			_, err = printResponse(j, body, showZnode)
			return err
		}
		z, err := decode[monitor.Znode](j.apiClient, body)
		if err != nil {
			return err
		}
		data, err := bytesOf(z)
		if err != nil {
			return err
		}
		if raw {
			_, err = j.w.Write(data)
			return err
		}
		_, err = fmt.Fprint(j.w, hex.Dump(data))
		return err
	})
}

// bytesOf returns the complete data of a znode, or an error if the API has withheld or truncated it.
func bytesOf(z *monitor.Znode) ([]byte, error) {
	switch {
	case z.Secret:
		return nil, fmt.Errorf("the data of %s is secret, or its ACL does not let everybody read it: "+
			"`hquorum zk get --raw %s` shows it if you have access", z.Path, z.Path)
	case z.Truncated:
		return nil, fmt.Errorf("the data of %s is too long for this command (%d bytes): "+
			"`hquorum zk get --raw %s` prints all of it", z.Path, z.Stat.DataLength, z.Path)
	case z.Hex != "":
		return hex.DecodeString(z.Hex)
	}
	return []byte(z.Text), nil
}

func showZnode(p *page, z *monitor.Znode) {
	p.heading(Clean(z.Path))
	field := func(name, value string) { p.field(12, name, value) }
	if d := z.Decoded; d != nil {
		if d.Problem == "" {
			field("meaning", Clean(d.Summary))
		} else {
			field("problem", p.paint(cell{Clean(d.Problem), red}))
		}
		field("kind", fmt.Sprint(d.Kind))
		field("encoding", fmt.Sprint(d.Form))
		field("written by", Clean(d.Writer))
	}
	switch {
	case z.Secret:
		field("data", "secret, or protected by an ACL: not shown")
	case z.Null:
		field("data", "null")
	case z.Stat.DataLength == 0:
		field("data", "empty")
	case z.Decoded != nil && len(z.Decoded.Message) > 0:
		field("data", humanize.IBytes(uint64(z.Stat.DataLength)))
	case z.Text != "":
		field("data", p.cut(z, Clean(z.Text)))
	default:
		field("data", p.cut(z, z.Hex))
	}
	s := z.Stat
	if s.EphemeralOwner != 0 {
		field("session", s.EphemeralOwner.String())
	}
	field("created", p.moment(s.Ctime.Unix() <= 0, p.ago(s.Ctime), p.clock(s.Ctime), s.Czxid))
	field("modified", p.moment(s.Mtime.Unix() <= 0, p.ago(s.Mtime), p.clock(s.Mtime), s.Mzxid))
	field("version", fmt.Sprint(s.Version))
	var access []string
	for _, a := range z.ACL {
		access = append(access, fmt.Sprintf("%s:%s %s", a.Scheme, a.ID, a.Perms))
	}
	field("ACL", Clean(strings.Join(access, ", ")))
	if len(z.Children) > 0 {
		field("children", fmt.Sprintf("%d: %s", len(z.Children), Clean(strings.Join(z.Children[:min(shown, len(z.Children))], " "))))
		p.more(len(z.Children))
	}
	if d := z.Decoded; d != nil && len(d.Message) > 0 {
		if text, err := json.MarshalIndent(d.Message, "", "  "); err == nil {
			p.line("")
			p.write(string(text))
		}
	}
}

// cut adds an ellipsis and the full size to the text of truncated data.
func (p *page) cut(z *monitor.Znode, text string) string {
	if z.Truncated {
		return fmt.Sprintf("%s… (%s)", text, humanize.IBytes(uint64(z.Stat.DataLength)))
	}
	return text
}

func (p *page) moment(unknown bool, ago, clock string, zxid int64) string {
	if unknown {
		return fmt.Sprintf("zxid 0x%x", zxid)
	}
	return fmt.Sprintf("%s, %s, zxid 0x%x", ago, clock, zxid)
}

func treeCommand(e environment) *cobra.Command {
	var depth, limit int
	cmd := &cobra.Command{
		Use: "tree [PATH]", Short: "Show znodes with their sizes and what they mean",
		Example: `  hquorum tree
  hquorum tree /hbase --depth 1
  hquorum tree /hbase/replication -o json | jq -r '.rows[].path'`,
		Args: cobra.MaximumNArgs(1),
	}
	flags := cmd.Flags()
	flags.IntVar(&depth, "depth", 3, "how many levels below PATH")
	flags.IntVar(&limit, "limit", 1000, "maximum number of znodes to show")
	return e.apiCommand(cmd, &options{}, func(ctx context.Context, j *job, args []string) error {
		top := "/"
		if len(args) > 0 {
			top = args[0]
		}
		return printResource(ctx, j, "/tree", url.Values{
			"path": {top}, "depth": {strconv.Itoa(depth)}, "limit": {strconv.Itoa(limit)},
		}, showTree)
	})
}

func showTree(p *page, tree *api.Tree) {
	t := newTable("ZNODE", "CHILDREN", "BYTES", "MEANING", "SESSION", "PROBLEM").withMinor("SESSION", "BYTES")
	for _, b := range tree.Rows {
		name := b.Path
		if b.Depth > 0 {
			name = strings.Repeat("  ", b.Depth) + path.Base(b.Path)
		}
		session := ""
		if b.Session != 0 {
			session = b.Session.String()
		}
		t.row(name, some(b.Children), some(b.Bytes), b.Summary, session, cell{b.Problem, red})
	}
	p.print(t, "")
	if tree.Cut {
		p.note("There are more znodes: give a PATH, a smaller --depth, or a larger --limit.")
	}
}
