package peers

import (
	"bytes"
	"crypto/tls"
	"crypto/x509"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

var one, two = strings.Repeat("1", minSecretBytes), strings.Repeat("2", minSecretBytes)

func read(t *testing.T, content string) (Secrets, error) {
	t.Helper()
	path := filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	return ReadSecrets(path)
}

func TestRead(t *testing.T) {
	binary, made := "\x00\n\xff"+one[3:], string(NewSecret())
	for content, want := range map[string][]string{
		one:                                {one},
		"\ufeff" + one + " \r\n\r\n" + two: {one, two},
		"\xff\xfe" + strings.Repeat("1\x00", minSecretBytes) + "\r\x00\n\x00": {one},
		binary: {binary},
		made:   {strings.TrimSpace(made)},
	} {
		got, err := read(t, content)
		if err != nil || !slices.EqualFunc(got, want, func(a []byte, b string) bool { return string(a) == b }) {
			t.Errorf("Read(%q) = %q, %v; want %q", content, got, err, want)
		}
	}
	for content, want := range map[string]string{
		"\n":                                    "is empty",
		"hunter2\n":                             "too short",
		one[1:] + "\n":                          "too short",
		one + "\nhunter2":                       "too short",
		strings.Repeat(one+"\n", 3):             "too long",
		strings.Repeat("1\x00", minSecretBytes): "UTF-16 without a byte order mark",
		strings.Repeat("\x001", minSecretBytes): "UTF-16 without a byte order mark",
		strings.Repeat(one, 200):                "too long",
	} {
		if _, err := read(t, content); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "hunter2") {
			t.Errorf("Read(%.40q) = %v, want %q and nothing of the file", content, err, want)
		}
	}
}

// TestTrust goes through the steps of changing a secret.
func TestTrust(t *testing.T) {
	certify := func(file string) Credentials {
		c, err := Secrets(bytes.Fields([]byte(file))).Certify("zk1", "10.0.0.1")
		if err != nil {
			t.Fatal(err)
		}
		return c
	}
	verify := func(shown, by Credentials, host string) error {
		pair, err := tls.X509KeyPair(shown.Chain, shown.Key)
		if err != nil {
			t.Fatal(err)
		}
		o := x509.VerifyOptions{DNSName: host, Roots: x509.NewCertPool(), Intermediates: x509.NewCertPool()}
		o.Roots.AppendCertsFromPEM(by.Authorities)
		o.Intermediates.AppendCertsFromPEM(shown.Chain)
		_, err = pair.Leaf.Verify(o)
		return err
	}
	files := []string{one, one + " " + two, two + " " + one, two}
	for _, a := range files {
		for _, b := range files {
			want := a == b || len(a)+len(b) > 2*minSecretBytes
			if err := verify(certify(a), certify(b), "10.0.0.1"); (err == nil) != want {
				t.Errorf("%s trusts %s: %v, want %v", b, a, err, want)
			}
		}
	}
	if c := certify(one); verify(c, c, "zk1") != nil || verify(c, c, "zk2") == nil {
		t.Errorf("zk1: %v, zk2: %v; want a certificate for zk1 only", verify(c, c, "zk1"), verify(c, c, "zk2"))
	}
}
