package zkcli

import (
	"context"
	"encoding/base64"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/hquorum/hquorum/internal/hbase/znodes"
	"github.com/hquorum/hquorum/shim/znode"
)

func get(ctx context.Context, c *call) error {
	ways := 0
	for _, way := range []string{"base64", "hexdump", "hex", "raw"} {
		if c.has(way) {
			ways++
		}
	}
	if ways > 1 {
		return errors.New("-b, -x, --hex and --raw: give one of them")
	}
	watch := c.watched()
	data, s, err := c.Get(ctx, c.path, watch)
	if err != nil {
		return err
	}
	if c.has("raw") {
		c.result = alreadyPrinted
		_, err := c.out.Write(data)
		return err
	}
	value := c.value(ctx, c.path, data)
	return c.printResult(described(c.path, s, data, value), func() {
		plain := data
		if plain == nil {
			plain = []byte("null") // as zkCli shows it
		}
		switch {
		case c.has("base64"):
			c.print("%s", base64.StdEncoding.EncodeToString(plain))
		case c.has("hexdump"):
			c.print("%s", dump(plain))
		case c.has("hex"):
			c.print("%s", strings.TrimSuffix(hex.Dump(plain), "\n"))
		case value != nil && value.Message != nil:
			c.decodedValue(value)
		default:
			c.text(plain, value)
		}
		c.statIfAsked(s)
	})
}

// znodeFound is what get finds.
type znodeFound struct {
	about
	// Text or Base64 are the data, unless they are null or a secret.
	Null    bool          `json:"null,omitempty"`
	Text    *string       `json:"text,omitempty"`
	Base64  []byte        `json:"base64,omitempty"`
	Decoded *znodes.Value `json:"decoded,omitempty"`
}

func described(p znode.Path, s znode.Stat, data []byte, value *znodes.Value) znodeFound {
	f := znodeFound{about: of(p, &s), Null: data == nil, Decoded: value}
	switch {
	case data == nil, value != nil && value.Kind == znodes.KindTokenKey:
	case isText(data):
		text := string(data)
		f.Text = &text
	default:
		f.Base64 = data
	}
	return f
}

// decodedValue prints what data of HBase's mean.
func (c *call) decodedValue(v *znodes.Value) {
	c.print("%s: %s", v.Kind, v.Summary())
	if body, err := json.MarshalIndent(v.Message, "", "  "); err == nil {
		c.print("%s", body)
	}
}

// text prints data that are text, others in hex.
func (c *call) text(data []byte, value *znodes.Value) {
	if value != nil && value.Err != nil && len(data) > 0 && value.Kind != znodes.KindUnknown {
		c.logf("this should be a %s, but: %v", value.Kind, value.Err)
	}
	if isText(data) {
		c.print("%s", data)
		return
	}
	c.logf("not text, so in hex; --raw prints the bytes")
	c.print("%s", strings.TrimSuffix(hex.Dump(data), "\n"))
}

// isText says whether data may be shown at a terminal.
func isText(data []byte) bool {
	if !utf8.Valid(data) {
		return false
	}
	for _, r := range string(data) {
		if !unicode.IsPrint(r) && !strings.ContainsRune("\n\t\r", r) {
			return false
		}
	}
	return true
}

// dump is what Netty's ByteBufUtil.prettyHexDump prints, by which zkCli does.
func dump(data []byte) string {
	if len(data) == 0 {
		return ""
	}
	const above, columns, line = "         +-------------------------------------------------+",
		"         |  0  1  2  3  4  5  6  7  8  9  a  b  c  d  e  f |",
		"+--------+-------------------------------------------------+----------------+"
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n%s\n%s", above, columns, line)
	for at := 0; at < len(data); at += 16 {
		row := data[at:min(at+16, len(data))]
		text := make([]byte, len(row))
		for i, x := range row {
			if text[i] = x; x <= 0x1f || x >= 0x7f {
				text[i] = '.'
			}
		}
		fmt.Fprintf(&b, "\n|%08x| %-48s|%-16s|", at, fmt.Sprintf("% x ", row), text)
	}
	b.WriteString("\n" + line)
	return b.String()
}
