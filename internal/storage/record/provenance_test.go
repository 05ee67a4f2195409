package record

import (
	"testing"

	"github.com/hquorum/hquorum/shim/znode"
)

var sampleProvenance = Provenance{BootstrapZxid: 10, Tag: [4]byte([]byte("tree")), Gaps: []Gap{{12, 20}, {20, 30}}}

func TestProvenanceEncoding(t *testing.T) {
	codec[Provenance]{Provenance.Append, DecodeProvenance, nil}.roundTrip(t, []Provenance{{}, sampleProvenance})
	encoded := sampleProvenance.Append(nil)
	if want := "\x01\x14tree\x02\x18\x10\x00\x14"; string(encoded[:len(encoded)-4]) != want {
		t.Errorf("got the encoding %q; want %q and a checksum", encoded, want)
	}
	for bit := range 8 * len(encoded) {
		encoded[bit/8] ^= 1 << (bit % 8)
		if p, err := DecodeProvenance(encoded); err == nil {
			t.Errorf("with bit %d flipped: got %+v; want an error", bit, p)
		}
		encoded[bit/8] ^= 1 << (bit % 8)
	}
}

func TestProvenanceRecognisesForeignSessions(t *testing.T) {
	const last = 35
	for _, c := range []struct {
		seen             znode.Zxid
		skipped, foreign bool
	}{
		{seen: -1}, {seen: 0}, {seen: 9, foreign: true}, {seen: 10}, {seen: 12}, {13, true, true}, {19, true, true},
		{seen: 20}, {21, true, true}, {seen: 30}, {seen: last}, {seen: last + 1, foreign: true},
	} {
		p, restored := sampleProvenance, Provenance{Gaps: sampleProvenance.Gaps}
		skipped, foreign := p.Skipped(c.seen), p.Foreign(nil, c.seen, last)
		if skipped != c.skipped || foreign != c.foreign {
			t.Errorf("got skipped: %t, foreign: %t; want %+v", skipped, foreign, c)
		}
		if p.Foreign([]byte("tree and more"), c.seen, last) || restored.Foreign([]byte("other"), c.seen, last) {
			t.Errorf("zxid %d: got a foreign session with the tree's own tag, or in a restored tree; want none", c.seen)
		}
	}
}

func TestProvenanceKeepsTheLatestGaps(t *testing.T) {
	p := Provenance{BootstrapZxid: 1}
	for second := range znode.Zxid(2 * maxGaps) {
		p = p.With(Gap{second<<20 + 1000, (second + 1) << 20})
	}
	oldest, size := p.Gaps[0].After>>20, len(p.Append(nil))
	if len(p.Gaps) != maxGaps || oldest != maxGaps || p.BootstrapZxid != 1 || size > 2<<10 {
		t.Errorf("got %d gaps from second %d in %d bytes, founded at %d; want the last %d in 2 KiB, founded at 1",
			len(p.Gaps), oldest, size, p.BootstrapZxid, maxGaps)
	}
}
