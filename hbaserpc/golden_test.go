package hbaserpc

import (
	"bytes"
	"encoding/hex"
	"errors"
	"os"
	"strings"
	"testing"
)

// golden are messages that HBase's own classes wrote, by name.
func golden(t testing.TB) map[string][]byte {
	t.Helper()
	text, err := os.ReadFile("testdata/2.6.4.txt")
	if err != nil {
		t.Fatal(err)
	}
	all := map[string][]byte{}
	for line := range strings.Lines(string(text)) {
		name, digits, _ := strings.Cut(strings.TrimSpace(line), " ")
		if all[name], err = hex.DecodeString(digits); err != nil {
			t.Fatal(name, err)
		}
	}
	return all
}

// makers make the empty message of each name.
var makers = map[string]func() Message{
	"ConnectionHeader":                 func() Message { return &connectionHeader{} },
	"RequestHeader":                    func() Message { return &requestHeader{} },
	"ResponseHeader":                   func() Message { return &responseHeader{} },
	"ResponseHeaderCells":              func() Message { return &responseHeader{} },
	"GetRequest":                       func() Message { return &GetRequest{} },
	"GetResponse":                      func() Message { return &GetResponse{} },
	"GetResponseNone":                  func() Message { return &GetResponse{} },
	"MutateRequest":                    func() Message { return &MutateRequest{} },
	"MutateResponse":                   func() Message { return &MutateResponse{} },
	"MutateResponseNo":                 func() Message { return &MutateResponse{} },
	"ScanRequest":                      func() Message { return &ScanRequest{} },
	"ScanRequestNext":                  func() Message { return &ScanRequest{} },
	"ScanResponse":                     func() Message { return &ScanResponse{} },
	"ScanResponseResults":              func() Message { return &ScanResponse{} },
	"MultiRequest":                     func() Message { return &MultiRequest{} },
	"MultiResponse":                    func() Message { return &MultiResponse{} },
	"CreateTableRequest":               func() Message { return &CreateTableRequest{} },
	"ProcedureID":                      func() Message { return &Procedure{} },
	"TableRequest":                     func() Message { return &TableRequest{} },
	"GetTableDescriptorsRequest":       func() Message { return &GetTableDescriptorsRequest{} },
	"GetTableDescriptorsResponse":      func() Message { return &GetTableDescriptorsResponse{} },
	"GetTableNamesRequest":             func() Message { return &GetTableNamesRequest{} },
	"GetTableNamesResponse":            func() Message { return &GetTableNamesResponse{} },
	"GetTableStateRequest":             func() Message { return &TableRequest{} },
	"GetTableStateResponse":            func() Message { return &GetTableStateResponse{} },
	"IsMasterRunningResponse":          func() Message { return &IsMasterRunningResponse{} },
	"GetProcedureResultRequest":        func() Message { return &Procedure{} },
	"GetProcedureResultResponse":       func() Message { return &GetProcedureResultResponse{} },
	"ListNamespaceDescriptorsResponse": func() Message { return &ListNamespaceDescriptorsResponse{} },
	"GetClusterStatusRequest":          func() Message { return &GetClusterStatusRequest{} },
	"GetClusterStatusResponse":         func() Message { return &GetClusterStatusResponse{} },
	"RegionInfo":                       func() Message { return &RegionInfo{} },
	"RegionInfoParent":                 func() Message { return &RegionInfo{} },
	"OpenRegionRequest":                func() Message { return &OpenRegionRequest{} },
	"OpenRegionResponse":               func() Message { return &OpenRegionResponse{} },
	"CloseRegionRequest":               func() Message { return &CloseRegionRequest{} },
	"CloseRegionResponse":              func() Message { return &CloseRegionResponse{} },
	"GetRegionInfoRequest":             func() Message { return &GetRegionInfoRequest{} },
	"GetRegionInfoResponse":            func() Message { return &GetRegionInfoResponse{} },
	"GetOnlineRegionResponse":          func() Message { return &GetOnlineRegionResponse{} },
	"NamespaceRequest":                 func() Message { return &NamespaceRequest{} },
	"GetNamespaceDescriptorResponse":   func() Message { return &GetNamespaceDescriptorResponse{} },
	"GetClusterIdResponse":             func() Message { return &getClusterIDResponse{} },
	"GetActiveMasterResponse":          func() Message { return &getActiveMasterResponse{} },
	"GetMastersResponse":               func() Message { return &getMastersResponse{} },
	"GetMetaRegionLocationsResponse":   func() Message { return &getMetaRegionLocationsResponse{} },
	"GetBootstrapNodesResponse":        func() Message { return &getBootstrapNodesResponse{} },
}

// dropped are fields that this package does not keep, as they stand in the bytes.
var dropped = map[string]string{
	"ConnectionHeader": "2a1b0a05322e362e341201751a017222026d652a016432016338024006", // the version
	"MutateRequest":    "2a0174",                                                     // a tag
}

func TestMessagesAsHBaseWritesThem(t *testing.T) {
	all := golden(t)
	if len(all) != len(makers) {
		t.Fatalf("%d messages, %d makers", len(all), len(makers))
	}
	for name, want := range all {
		t.Run(name, func(t *testing.T) {
			m := makers[name]()
			if err := m.Decode(want); err != nil {
				t.Fatal(err)
			}
			if name == "MutateRequest" { // the lengths around the tag differ: what is read again must not
				again := makers[name]()
				if err := again.Decode(m.Append(nil)); err != nil || !bytes.Equal(again.Append(nil), m.Append(nil)) {
					t.Fatal(err)
				}
				if len(m.Append(nil)) != len(want)-len(dropped[name])/2 {
					t.Fatalf("%x, want %x but for the tag", m.Append(nil), want)
				}
				return
			}
			drop, err := hex.DecodeString(dropped[name])
			if err != nil {
				t.Fatal(err)
			}
			if len(drop) > 0 {
				if !bytes.Contains(want, drop) {
					t.Fatal("what is dropped is not there")
				}
				want = bytes.Replace(want, drop, nil, 1)
			}
			if got := m.Append([]byte("before")); !bytes.Equal(got[6:], want) {
				t.Errorf("got  %x\nwant %x", got[6:], want)
			}
		})
	}
}

func TestBrokenMessages(t *testing.T) {
	for name, whole := range golden(t) {
		for n := range whole { // a cut message is an error or a shorter message, never a panic
			if err := makers[name]().Decode(whole[:n]); err != nil && !errors.Is(err, ErrMalformed) {
				t.Errorf("%s cut at %d: %v", name, n, err)
			}
			bent := bytes.Clone(whole)
			bent[n] ^= 0xff
			if err := makers[name]().Decode(bent); err != nil && !errors.Is(err, ErrMalformed) {
				t.Errorf("%s bent at %d: %v", name, n, err)
			}
		}
	}
	for name, b := range map[string]struct {
		m     Message
		bytes string
	}{
		"region without a name":     {&RegionSpecifier{}, "0801"},
		"region of kind 3":          {&RegionSpecifier{}, "0803120161"},
		"cell without a row":        {&Cell{}, "2004"},
		"mutation of type 4":        {&Mutation{}, "1004"},
		"table without a namespace": {&TableRequest{}, "0a03120161"},
		"field 0":                   {&Empty{}, "00"},
		"length beyond the end":     {&GetResponse{}, "0a05"},
		"port 65536":                {&getActiveMasterResponse{}, "0a07" + "0a016810808004"},
	} {
		raw, err := hex.DecodeString(b.bytes)
		if err != nil {
			t.Fatal(err)
		}
		if err := b.m.Decode(raw); !errors.Is(err, ErrMalformed) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// TestUnknownFields: newer versions add fields, and nobody minds.
func TestUnknownFields(t *testing.T) {
	extra := []byte("\xe0\x03\x07" + "\xea\x03\x03new") // fields 60 and 61
	for name, whole := range golden(t) {
		plain, more := makers[name](), makers[name]()
		if err := errors.Join(plain.Decode(whole), more.Decode(append(bytes.Clone(whole), extra...))); err != nil {
			t.Errorf("%s: %v", name, err)
		}
		if !bytes.Equal(plain.Append(nil), more.Append(nil)) {
			t.Errorf("%s changed", name)
		}
	}
}

func FuzzMessages(f *testing.F) {
	names := []string{"GetRequest", "MutateRequest", "ScanRequest", "ScanResponse", "MultiRequest", "MultiResponse", "GetClusterStatusResponse", "CreateTableRequest"}
	all := golden(f)
	for i, name := range names {
		f.Add(i, all[name])
	}
	f.Fuzz(func(t *testing.T, which int, b []byte) {
		name := names[uint(which)%uint(len(names))]
		m, again := makers[name](), makers[name]()
		if m.Decode(b) != nil {
			return
		}
		if err := again.Decode(m.Append(nil)); err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		if !bytes.Equal(m.Append(nil), again.Append(nil)) {
			t.Fatalf("%s is not the same when read again", name)
		}
	})
}
