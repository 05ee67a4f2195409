package tls

import (
	"bufio"
	"cmp"
	"context"
	_ "embed"
	"encoding/asn1"
	"encoding/base64"
	"io"
	"math/rand/v2"
	"net/netip"
	"os/exec"
	"strings"
	"testing"

	"github.com/hquorum/hquorum/internal/testkit/certstest"
	"github.com/hquorum/hquorum/internal/testkit/suite"
	"github.com/hquorum/hquorum/internal/zkserver/auth"
	"github.com/hquorum/hquorum/shim/znode"
	"github.com/hquorum/hquorum/test/harness/peer"
)

//go:embed java/Tls.java
var javaSource []byte

// java is the command that runs java/Tls.java, without its arguments.
func java(t *testing.T, flags ...string) []string {
	t.Helper()
	ctx := context.Background()
	classpath, err := peer.Classpath(ctx, "clients", func(line string) { t.Log(line) })
	if err != nil {
		t.Fatal(err)
	}
	classes, err := peer.CompileJava(ctx, "Tls.java", javaSource, classpath)
	if err != nil {
		t.Fatal(err)
	}
	command := append([]string{"java", "-Xmx256m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn"}, flags...)
	return append(command, "-cp", classes+":"+classpath, "Tls")
}

// ask sends lines to "names" and returns as many answers.
func ask(t *testing.T, lines []string) []string {
	t.Helper()
	command := append(java(t), "names")
	cmd := exec.Command(command[0], command[1:]...)
	cmd.Stdin = strings.NewReader(strings.Join(lines, "\n") + "\n")
	var complaints strings.Builder
	cmd.Stderr = &complaints
	out, err := cmd.StdoutPipe()
	if err != nil {
		t.Fatal(err)
	}
	if err := cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var answers []string
	for scan := bufio.NewScanner(out); scan.Scan(); {
		answers = append(answers, scan.Text())
	}
	_, _ = io.Copy(io.Discard, out)
	if err := cmd.Wait(); err != nil || len(answers) != len(lines) {
		t.Fatalf("%v, %d answers to %d lines\n%s", err, len(answers), len(lines), complaints.String())
	}
	return answers
}

type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

func av(oid string, tag int, value string) attribute {
	var id asn1.ObjectIdentifier
	for part := range strings.SplitSeq(oid, ".") {
		n := 0
		for _, digit := range part {
			n = 10*n + int(digit-'0')
		}
		id = append(id, n)
	}
	return attribute{id, asn1.RawValue{Class: asn1.ClassUniversal, Tag: tag, Bytes: []byte(value)}}
}

type attributeSET []attribute // a name that encoding/asn1 makes a SET of

func subject(t *testing.T, parts ...attributeSET) []byte {
	t.Helper()
	der, err := asn1.Marshal(parts)
	if err != nil {
		t.Fatal(err)
	}
	return der
}

const (
	cn, ou, dc, uid, email, serialNumber, given, street, title = "2.5.4.3", "2.5.4.11", "0.9.2342.19200300.100.1.25", "0.9.2342.19200300.100.1.1",
		"1.2.840.113549.1.9.1", "2.5.4.5", "2.5.4.42", "2.5.4.9", "2.5.4.12"
	utf, printable, ia5, t61, bmp = asn1.TagUTF8String, asn1.TagPrintableString, asn1.TagIA5String, asn1.TagT61String, asn1.TagBMPString
)

// TestSubjectsAsJava: certificates with odd subjects are known by the name that Java gives them.
func TestSubjectsAsJava(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	one := func(oid string, tag int, value string) []attributeSET { return []attributeSET{{av(oid, tag, value)}} }
	subjects := [][]attributeSET{
		{},
		one(cn, utf, "plain"),
		{{av("2.5.4.6", printable, "DE")}, {av("2.5.4.8", utf, "Berlin")}, {av("2.5.4.7", utf, "Berlin")}, {av("2.5.4.10", utf, "Example, Inc.")}, {av(ou, utf, "a+b")}, {av(cn, utf, "Ann \"A\" <x>; y=z # \\")}},
		one(cn, utf, " both ends "), one(cn, utf, "  "), one(cn, utf, "\r inner \r x\r"), one(cn, utf, "#hash"), one(cn, utf, "in#side"),
		one(cn, utf, "Žofie Müller 山田 😀"), one(cn, utf, "nul\x00in"), one(cn, utf, "line\nbreak\ttab"), one(cn, utf, ""), one(cn, printable, "Printable'()+,-./:=?"),
		one(cn, ia5, "ia5@example.org"), one(cn, t61, "teletex"), one(cn, bmp, "\x00b\x00m\x00p\x00,"), one(cn, bmp, "\x5c\x71\x75\x30"),
		one(email, ia5, "ann@example.org"), one(serialNumber, printable, "0042"), one(given, utf, "Ann"), one(title, utf, "Dr"), one(street, utf, "Main St 1"),
		{{av(dc, ia5, "org")}, {av(dc, ia5, "example")}, {av(uid, utf, "ann")}},
		{{av(cn, utf, "b"), av(ou, utf, "a")}}, {{av(uid, utf, "x"), av(email, ia5, "x@y"), av(cn, utf, "a,b")}, {av("2.5.4.10", utf, "O")}},
		one("1.3.6.1.4.1.99999.1", utf, "private"), one("2.5.4.97", utf, "organizationIdentifier"), one("2.5.4.15", printable, "Private Organization"),
		one(cn, utf, strings.Repeat("long ", 60)),
	}
	dice := rand.New(rand.NewPCG(1, 2))
	alphabet := []rune(" ,=+<>#;\"\\\x00\r\nabCZ09äß山😀/@'\u200f")
	oids := []string{cn, ou, dc, uid, email, serialNumber, street, "2.5.4.6", "2.5.4.7", "2.5.4.8", "2.5.4.10", "1.2.3.4.5"}
	for range 400 {
		var parts []attributeSET
		for range 1 + dice.IntN(3) {
			var set attributeSET
			for range 1 + dice.IntN(2) {
				var value strings.Builder
				for range dice.IntN(8) {
					value.WriteRune(alphabet[dice.IntN(len(alphabet))])
				}
				set = append(set, av(oids[dice.IntN(len(oids))], utf, value.String()))
			}
			parts = append(parts, set)
		}
		subjects = append(subjects, parts)
	}
	ca := certstest.NewAuthority(t, "ca")
	registry := auth.NewRegistry(auth.Options{X509: true})
	var lines, ours []string
	for _, parts := range subjects {
		leaf := ca.Issue(t, certstest.Spec{Subject: subject(t, parts...)})
		lines = append(lines, "cert "+base64.StdEncoding.EncodeToString(leaf.Cert.Raw))
		ids := registry.Certified(registry.Connect(netip.IPv6Loopback()), leaf.Cert).IDs()
		ours = append(ours, ids[len(ids)-1].ID)
	}
	// Recent updates of Java decode a BMPString. hquorum keeps the earlier form, which stored ACLs may have.
	earlier := map[string]string{`CN=bmp\,`: `CN=\00b\00m\00p\00\,`, "CN=山田": `CN=\\qu0`}
	for i, answer := range ask(t, lines) {
		name := decode(t, answer)
		if want := cmp.Or(earlier[name], name); ours[i] != want {
			t.Errorf("%v:\n%q, and in Java\n%q", subjects[i], ours[i], want)
		}
	}
}

// TestIDsAsJava: an ACL takes for x509 what Java takes for a distinguished name.
func TestIDsAsJava(t *testing.T) {
	suite.In(t, suite.Compat, suite.Sample)
	ids := []string{
		"", " ", "CN=a", "cn=a", " Cn = a ", "CN=", "CN", "=a", "a=b", "CN=a,", ",CN=a", "CN=a,,O=b", "CN=a;O=b", "CN=a+OU=b", "CN=a+", "+CN=a", "CN=a\\,b", "CN=a\\", "CN=a\\\\,O=b",
		"CN=\"a,b\"", "CN=\"a", "CN=a\"b", "CN=\"a\"b", "CN=\"a\" ", "CN=\"a\\\"b\"", "CN=#0401ff", "CN=#", "CN=#0", "CN=#zz", "CN=#04ff", "CN=#0401ff00", "CN=#0401ff ", "1.2.3=a", "OID.1.2.3=a", "oid.1.2.3=a",
		"1=a", "3.1=a", "1.40=a", "2.999.1=a", "1..2=a", "+1.+2=a", "-0.5=a", "0.39=a", "0.40=a", "1.039=a", "2.40=a", "2.99999999999999999999=a", "-1.2=a", "1.-0=a", "1.2.+=a", "4.1=a", "10.1=a", "02.47=a", "1.2.=a", "01.02.03=a", "1.-2=a", "1.2.x=a", "EMAILADDRESS=a@b", "EMAIL=a@b", "E=a@b", "S=x", "ST=x", "T=x", "IP=1.2.3.4", "DNQ=x", "DNQUALIFIER=x",
		"SURNAME=x", "SN=x", "GIVENNAME=x", "GN=x", "INITIALS=x", "GENERATION=x", "UID=x", "SERIALNUMBER=x", "STREET=x", "DC=x", "C=x", "L=x", "O=x", "OU=x", "TITLE=x", "USERID=x",
		"CN=a<b", "CN=a\\<b", "CN=a=b", "CN=a#b", "CN=\\#a", "CN=\\e4\\b8", "CN=\\e", "CN=\\ea,O=b", "CN=\\x", "CN= \\ a", "CN=a\\ ", "CN=\na", "CN=Müller", "CN=山, O=田", "CN=a\x00b", "cn=x, o=y",
		"CN=,O=b", "CN=;", "CN=+O=b", "CN=\\,", "\\,CN=a", "CN=a\\+OU=b", "CN=a\\\\+OU=b", "CN=\"a+b\"+OU=c", "CN=\"a;b\";OU=c", "CN=\"\\\\\",OU=c", "ıP=x", "CN=\\2C\\", "CN=#0401FF+OU=b", "CN=#0c02c3a4", "CN=#1e0100",
	}
	dice := rand.New(rand.NewPCG(3, 4))
	pieces := []string{"CN", "O", "1.2.3", "OID.", "=", "=", "=", ",", "+", ";", "\\", "\"", "#", " ", "a", "b", "04", "01", "ff", "ä", "<", "\n", "x", "\\2c", "0401ff"}
	for range 6000 {
		var id strings.Builder
		if dice.IntN(4) > 0 {
			id.WriteString("CN=")
		}
		for range dice.IntN(9) {
			id.WriteString(pieces[dice.IntN(len(pieces))])
		}
		ids = append(ids, id.String())
	}
	identity := auth.NewRegistry(auth.Options{X509: true}).Connect(netip.IPv6Loopback())
	lines := make([]string, len(ids))
	for i, id := range ids {
		lines[i] = "id " + base64.StdEncoding.EncodeToString([]byte(id))
	}
	valid := 0
	for i, answer := range ask(t, lines) {
		_, err := identity.Fix([]znode.ACL{{Perms: znode.Read, ID: znode.ID{Scheme: "x509", ID: ids[i]}}})
		if (err == nil) != (answer == "valid") {
			t.Errorf("%q: %v, and in Java %s", ids[i], err, answer)
		}
		if err == nil {
			valid++
		}
	}
	t.Logf("%d ids, %d of them valid", len(ids), valid)
}

func decode(t *testing.T, s string) string {
	t.Helper()
	text, err := base64.StdEncoding.DecodeString(s)
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
