package record

import (
	"errors"
	"slices"
	"testing"
)

func TestFormatOf(t *testing.T) {
	for _, test := range []struct {
		name string
		b    []byte
		want int
		err  error
	}{
		{"the first one", Meta{Base: 4096}.Append(nil), 1, nil},
		{"this one", FormatMeta(), Format, nil},
		{"a later one", append([]byte{Format + 2, 5}, "2.3.4 and whatever else"...), 0,
			FormatError{Format + 2, "2.3.4"}},
		{"a later one that does not say what it needs", []byte{Format + 2, 0}, 0, FormatError{Format: Format + 2}},
		{"a later one cut off", []byte{Format + 2, 5, '2'}, 0, FormatError{Format: Format + 2}},
		{"none", nil, 0, ErrCorrupt},
		{"0", []byte{0}, 0, ErrCorrupt},
	} {
		if got, err := FormatOf(test.b); got != test.want || !errors.Is(err, test.err) {
			t.Errorf("%s: %d, %v", test.name, got, err)
		}
	}
	if err := error(FormatError{Format: 3}); !errors.Is(err, ErrVersion) {
		t.Error("a later format is no ErrVersion")
	}
}

func TestNamesOfSource(t *testing.T) {
	for servers, want := range map[string][]string{
		"":                 nil, // the tree is moving back to a ZooKeeper
		"zk1.example:2181": {"zk1.example:2181"},
		"server.1=zk1.example:2888:3888\nserver.2=[fd00::3]:2888:3888\nweight.1=2\ngroup.1=1:2\n": {
			"zk1.example", "fd00::3",
		},
		"server.1=?": {"server.1=?"},
	} {
		if got := (CopySource{Servers: servers}).Names(); !slices.Equal(got, want) {
			t.Errorf("%q: %q, want %q", servers, got, want)
		}
	}
}
