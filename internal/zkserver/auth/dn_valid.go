package auth

import (
	"encoding/asn1"
	"encoding/hex"
	"strings"
)

// dnKeywords are the names of attributes that Java reads, in capitals.
var dnKeywords = map[string]bool{
	"CN": true, "C": true, "L": true, "S": true, "ST": true, "O": true, "OU": true, "T": true, "IP": true, "STREET": true, "DC": true,
	"DNQUALIFIER": true, "DNQ": true, "SURNAME": true, "GIVENNAME": true, "INITIALS": true, "GENERATION": true,
	"EMAIL": true, "EMAILADDRESS": true, "UID": true, "SERIALNUMBER": true,
}

// validDN reports whether an ACL may hold the id: whether Java's
// new X500Principal(id) takes it.
func validDN(id string) bool { return id == "" || validParts(id, ",;", escapedAt, validRDN) }

// validRDN splits at plus signs.
func validRDN(s string) bool {
	escaped := func(s string, i, _ int) bool { return i == 0 || s[i-1] == '\\' }
	return validParts(s, "+", escaped, validAVA)
}

// validParts reports whether all parts of s are valid. A separator between quotes is none, nor one
// that is escaped; from is where the text behind the separator before begins.
func validParts(s, separators string, escaped func(s string, i, from int) bool, valid func(string) bool) bool {
	start, from, quotes := 0, 0, 0
	for i := 0; i < len(s); i++ {
		if strings.IndexByte(separators, s[i]) < 0 {
			continue
		}
		quotes += countQuotes(s[from:i])
		if quotes != 1 && !escaped(s, i, from) {
			if !valid(s[start:i]) {
				return false
			}
			start, quotes = i+1, 0
		}
		from = i + 1
	}
	return valid(s[start:])
}

// countQuotes counts the quotes that are not behind a backslash, be that one
// escaped itself or not.
func countQuotes(s string) (n int) {
	for i := 0; i < len(s); i++ {
		if s[i] == '"' && (i == 0 || s[i-1] != '\\') {
			n++
		}
	}
	return n
}

// escapedAt reports whether Java takes the separator at i for an escaped one.
func escapedAt(s string, i, from int) bool {
	switch {
	case i == 0 || s[i-1] != '\\':
		return false
	case i == 1 || s[i-2] != '\\':
		return true
	}
	return from < i && strings.Count(s[from:i], `\`)%2 != 0 // all of them, not only those in front
}

// validAVA reads keyword=value.
func validAVA(s string) bool {
	keyword, value, ok := strings.Cut(s, "=")
	if !ok || !validKeyword(keyword) {
		return false
	}
	value = strings.TrimLeft(value, " \n")
	switch {
	case value == "":
		return true
	case value[0] == '#':
		return validHex(value[1:])
	case value[0] == '"':
		return validQuoted(value[1:])
	}
	return validPlain(value)
}

func validKeyword(s string) bool {
	s = strings.TrimFunc(strings.ToUpper(s), func(r rune) bool { return r <= ' ' })
	if dnKeywords[s] {
		return true
	}
	s = strings.TrimPrefix(s, "OID.")
	return s != "" && s[0] >= '0' && s[0] <= '9' && validOID(s)
}

// validOID reads numbers between dots, the first of which is at most 2, and the
// second at most 39 behind 0 and 1. They may have signs and zeros in front.
func validOID(s string) bool {
	parts := strings.Split(s, ".")
	first := ""
	for i, part := range parts {
		digits := part
		if part != "" && (part[0] == '+' || part[0] == '-') {
			digits = part[1:]
		}
		if digits == "" || strings.Trim(digits, "0123456789") != "" {
			return false
		}
		n := strings.TrimLeft(digits, "0")
		switch {
		case part[0] == '-' && n != "":
			return false
		case i == 0 && (len(n) > 1 || n > "2"):
			return false
		case i == 1 && first != "2" && (len(n) > 2 || len(n) == 2 && n > "39"):
			return false
		}
		if i == 0 {
			first = n
		}
	}
	return len(parts) > 1
}

// validHex reads the bytes of an ASN.1 value up to a separator.
func validHex(s string) bool {
	if i := strings.IndexAny(s, "+,;"); i >= 0 {
		s = s[:i]
	}
	der, err := hex.DecodeString(s)
	if err != nil || len(der) == 0 {
		return false
	}
	var v asn1.RawValue
	rest, err := asn1.Unmarshal(der, &v)
	return err == nil && len(rest) == 0
}

// validQuoted reads what is behind an opening quote.
func validQuoted(s string) bool {
	for i := 0; i < len(s); i++ {
		switch s[i] {
		case '"':
			return strings.Trim(s[i+1:], " \n") == ""
		case '\\':
			n := escapeLen(s[i+1:], ",=\n+<>#;\\\"")
			if n == 0 {
				return false
			}
			i += n
		}
	}
	return false
}

// validPlain reads a value that is neither quoted nor hexadecimal, up to a
// separator.
func validPlain(s string) bool {
	for i := 0; i < len(s); i++ {
		// The first character is never taken for the end.
		if i > 0 && strings.IndexByte("+,;", s[i]) >= 0 {
			return true
		}
		switch {
		case s[i] == '\\':
			n := escapeLen(s[i+1:], ",=\n+<>#;\\\" ")
			if n == 0 {
				return false
			}
			i += n
		case strings.IndexByte(",+<>;\"", s[i]) >= 0:
			return false
		}
	}
	return true
}

// escapeLen returns how many bytes a backslash in front of s makes special: two
// hexadecimal digits, or one of specials; 0: it must not stand there.
func escapeLen(s, specials string) int {
	isHex := func(b byte) bool {
		return b >= '0' && b <= '9' || b >= 'a' && b <= 'f' || b >= 'A' && b <= 'F'
	}
	switch {
	case s == "":
		return 0
	case isHex(s[0]):
		if len(s) < 2 || !isHex(s[1]) {
			return 0
		}
		return 2
	case strings.IndexByte(specials, s[0]) >= 0:
		return 1
	}
	return 0
}
