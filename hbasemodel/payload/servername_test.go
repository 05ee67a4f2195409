package payload

import (
	"encoding/json"
	"errors"
	"testing"
	"time"
)

func TestParseServerName(t *testing.T) {
	for _, c := range []struct {
		text    string
		want    ServerName
		address string
		escaped string
	}{
		{"a,16020,1700", ServerName{"a", 16020, 1700}, "a:16020", "a%2C16020%2C1700"},
		{"ip-10-0-0-1.ec2.internal,1,1795257560091", ServerName{"ip-10-0-0-1.ec2.internal", 1, 1795257560091}, "ip-10-0-0-1.ec2.internal:1", "ip-10-0-0-1.ec2.internal%2C1%2C1795257560091"},
		{"under_score,65535,0", ServerName{"under_score", 65535, 0}, "under_score:65535", "under_score%2C65535%2C0"},
		{"机,1,2", ServerName{"机", 1, 2}, "机:1", "%E6%9C%BA%2C1%2C2"},
		{"bücher,1,2", ServerName{"bücher", 1, 2}, "bücher:1", "b%C3%BCcher%2C1%2C2"},
		{"10.1.2.3,0,9", ServerName{"10.1.2.3", 0, 9}, "10.1.2.3:0", "10.1.2.3%2C0%2C9"},
		{"fe80::1,16020,1", ServerName{"fe80::1", 16020, 1}, "[fe80::1]:16020", "fe80%3A%3A1%2C16020%2C1"},
		{"0:0:0:0:0:0:0:1%eth0,16020,1", ServerName{"0:0:0:0:0:0:0:1%eth0", 16020, 1}, "[0:0:0:0:0:0:0:1%eth0]:16020", "0%3A0%3A0%3A0%3A0%3A0%3A0%3A1%25eth0%2C16020%2C1"},
		{"[::1],16020,1", ServerName{"[::1]", 16020, 1}, "[::1]:16020", "%5B%3A%3A1%5D%2C16020%2C1"},
	} {
		got, err := ParseServerName(c.text)
		if err != nil || got != c.want || got.String() != c.text || got.Address() != c.address || got.Escaped() != c.escaped {
			t.Errorf("%s: %+v %q %q %q %v", c.text, got, got, got.Address(), got.Escaped(), err)
		}
		if got, err = ParseEscapedServerName(c.escaped); err != nil || got != c.want {
			t.Errorf("%s: %+v %v", c.escaped, got, err)
		}
	}
	for _, bad := range []string{
		"", "a", "a,1", "a,1,", ",1,2", "a,,2", "a,1,2,3", "a,65536,2", "a,-1,2", "a,+1,2", "a,1,-1", "a,1, 2", " a,1,2",
		"a,01,2", "a,1,02", "a,1,9223372036854775808", "a/b,1,2", "a\x00,1,2", "a:b,1,2", "[::1,1,2", "::1],1,2", "a\u00a0b,1,2", "\xe4,1,2", "a,1,2\n",
	} {
		if s, err := ParseServerName(bad); !errors.Is(err, ErrServerName) {
			t.Errorf("%q: %+v %v", bad, s, err)
		}
	}
	if _, err := ParseEscapedServerName("a%2"); !errors.Is(err, ErrServerName) {
		t.Error(err)
	}
}

func TestParseAddress(t *testing.T) {
	for text, want := range map[string]ServerName{
		"a:16020":                {"a", 16020, NoStartCode},
		"RS1.Example:1":          {"rs1.example", 1, NoStartCode},
		"[2001:db8::1]:16020":    {"2001:db8::1", 16020, NoStartCode},
		"2001:db8:0:0:0:0:0:1:9": {"2001:db8:0:0:0:0:0:1", 9, NoStartCode},
	} {
		if got, err := ParseAddress(text); err != nil || got != want {
			t.Errorf("%s: %+v %v", text, got, err)
		}
	}
	for _, bad := range []string{"", "a", ":1", "a:", "a:65536", "a:b:1", "[::1:1", "::1]:1", "[::1]", "a b:1"} {
		if s, err := ParseAddress(bad); !errors.Is(err, ErrServerName) {
			t.Errorf("%q: %+v %v", bad, s, err)
		}
	}
}

func TestServerName(t *testing.T) {
	s := ServerName{"A.example", 1, 1795257560091}
	if got := s.StartTime().UTC(); !got.Equal(time.Date(2026, 11, 21, 10, 39, 20, 91e6, time.UTC)) {
		t.Error(got)
	}
	if !(ServerName{"h", 1, NoStartCode}).StartTime().IsZero() || !(ServerName{}).StartTime().IsZero() {
		t.Error("a start time out of nothing")
	}
	if !s.SameAddress(ServerName{"a.EXAMPLE", 1, 7}) || s.SameAddress(ServerName{"A.example", 2, s.StartCode}) {
		t.Error("SameAddress")
	}
	if (ServerName{}).String() != "" {
		t.Error("no server has a name")
	}
	b, err := json.Marshal(Master{Server: s})
	if want := `{"server":"a.example,1,1795257560091","infoPort":0}`; err != nil || string(b) != want {
		t.Errorf("%s %v", b, err)
	}
}
