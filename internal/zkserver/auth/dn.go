package auth

import (
	"encoding/asn1"
	"encoding/hex"
	"slices"
	"strings"
)

// javaKeywords are the attributes that Java's X500Principal.getName has names
// for; the others appear as numbers (RFC 2253).
var javaKeywords = map[string]string{
	"2.5.4.3": "CN", "2.5.4.6": "C", "2.5.4.7": "L", "2.5.4.8": "ST", "2.5.4.10": "O", "2.5.4.11": "OU", "2.5.4.9": "STREET",
	"0.9.2342.19200300.100.1.25": "DC", "0.9.2342.19200300.100.1.1": "UID",
}

// javaStrings are the ASN.1 types that getName prints as text: PrintableString,
// T61String, IA5String, GeneralString, BMPString and UTF8String.
var javaStrings = []int{asn1.TagPrintableString, asn1.TagT61String, asn1.TagIA5String, asn1.TagGeneralString, asn1.TagBMPString, asn1.TagUTF8String}

// attribute is an AttributeTypeAndValue of RFC 5280.
type attribute struct {
	Type  asn1.ObjectIdentifier
	Value asn1.RawValue
}

// distinguishedName renders a subject as Java's X500Principal.getName does:
// RFC 2253, the last part first, e-mail addresses and the like in hexadecimal.
// What cannot be read is "", which no certificate that was checked has.
func distinguishedName(subject []byte) string {
	var parts []asn1.RawValue
	if rest, err := asn1.Unmarshal(subject, &parts); err != nil || len(rest) > 0 {
		return ""
	}
	names := make([]string, len(parts))
	for i, part := range parts {
		var together []string
		for rest := part.Bytes; len(rest) > 0; {
			var a attribute
			var err error
			if rest, err = asn1.Unmarshal(rest, &a); err != nil {
				return ""
			}
			together = append(together, a.render())
		}
		names[len(parts)-1-i] = strings.Join(together, "+")
	}
	return strings.Join(names, ",")
}

func (a attribute) render() string {
	oid := a.Type.String()
	keyword, ok := javaKeywords[oid]
	if !ok {
		return oid + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	if a.Value.Class != asn1.ClassUniversal || !slices.Contains(javaStrings, a.Value.Tag) {
		return keyword + "=#" + hex.EncodeToString(a.Value.FullBytes)
	}
	return keyword + "=" + escapeDN(javaString(a.Value.Bytes)) // whatever the type, Java takes it for UTF-8
}

// escapeDN escapes a value.
func escapeDN(s string) string {
	var b strings.Builder
	for _, r := range s {
		switch {
		case strings.ContainsRune(`,=+<>#;"\`, r):
			b.WriteByte('\\')
			b.WriteRune(r)
		case r == 0:
			b.WriteString(`\00`)
		default:
			b.WriteRune(r)
		}
	}
	const blank = " \r"
	escaped := b.String()
	inner := strings.TrimLeft(escaped, blank)
	lead := escaped[:len(escaped)-len(inner)]
	inner = strings.TrimRight(inner, blank)
	trail := escaped[len(lead)+len(inner):]
	return backslashed(lead) + inner + backslashed(trail)
}

func backslashed(blanks string) string {
	var b strings.Builder
	for _, r := range blanks {
		b.WriteByte('\\')
		b.WriteRune(r)
	}
	return b.String()
}
