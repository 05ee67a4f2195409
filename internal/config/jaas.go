package config

import (
	"cmp"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"unicode/utf8"

	"github.com/hquorum/hquorum/internal/base/input"
	"github.com/hquorum/hquorum/sasl"
)

// This file reads the JAAS files in which ZooKeeper's servers keep their users, keytabs and logins.

// JAAS holds the server settings in a section of a JAAS file: DIGEST-MD5 users, or a keytab and a principal.
type JAAS struct {
	Users             map[string]string
	Keytab, Principal string
	// Ignored lists the options that have no effect in hquorum, for the log.
	Ignored []string
}

// ZooKeeper's own login modules. ZooKeeper also reads the users and passwords of any other module, such as Kafka's
// PlainLoginModule.
const (
	digestModule = "org.apache.zookeeper.server.auth.DigestLoginModule"
	krb5Module   = "com.sun.security.auth.module.Krb5LoginModule"
)

// ReadJAAS reads a section of a JAAS login configuration (javax.security.auth.login.Configuration). ZooKeeper calls its
// section Server. Errors never quote an option's value.
func ReadJAAS(path, section string) (JAAS, error) {
	j := JAAS{Users: map[string]string{}}
	if err := readSection(path, section, j.addModule); err != nil {
		return JAAS{}, err
	}
	if len(j.Users) == 0 && j.Keytab == "" {
		return JAAS{}, fmt.Errorf("%s: the section %s has neither user_NAME=\"password\" nor a keytab", path, section)
	}
	return j, nil
}

// readSection calls visit for each login module of a section.
func readSection(path, section string, visit func(jaasModule) error) error {
	text, err := input.ReadFile(path)
	if err != nil {
		return err
	}
	sections, err := parseJAAS(string(text))
	if err != nil {
		return fmt.Errorf("%s:%w", path, err)
	}
	modules, ok := sections[section]
	if !ok {
		return fmt.Errorf("%s: there is no section %s", path, section)
	}
	for _, m := range modules {
		if m.unsupported != nil {
			return fmt.Errorf("%s:%w", path, m.unsupported)
		}
		if name := m.options["keyTab"]; name != "" {
			m.options["keyTab"] = findKeytab(name, filepath.Dir(path))
		}
		if err := visit(m); err != nil {
			return fmt.Errorf("%s:%d: %w", path, m.line, err)
		}
	}
	return nil
}

// findKeytab returns the path for the option keyTab. Java resolves a relative name in ZooKeeper's working directory,
// which is not hquorum's, so the directory of the JAAS file is the second choice.
func findKeytab(name, dir string) string {
	if len(name) > 5 && strings.EqualFold(name[:5], "FILE:") {
		name = name[5:]
	}
	for _, path := range []string{name, filepath.Join(dir, name)} {
		if _, err := os.Stat(path); err == nil || filepath.IsAbs(name) {
			return path
		}
	}
	return name
}

func (j *JAAS) addModule(m jaasModule) error {
	hasUsers := false
	for key, value := range m.options {
		if user, is := strings.CutPrefix(key, "user_"); is {
			if user == "" {
				return fmt.Errorf("user_ without a name")
			}
			j.Users[user], hasUsers = value, true
		} else if m.class != krb5Module {
			j.Ignored = append(j.Ignored, key)
		}
	}
	for _, key := range m.repeated {
		j.Ignored = append(j.Ignored, "an earlier "+key)
	}
	switch {
	case m.class == digestModule, m.class != krb5Module && hasUsers:
		return nil
	case m.class != krb5Module:
		return fmt.Errorf("the Java class %s cannot be loaded here; the supported ones are %s and %s",
			m.class, digestModule, krb5Module)
	case !strings.EqualFold(m.options["useKeyTab"], "true"):
		return fmt.Errorf("Krb5LoginModule without useKeyTab=true: keys come from a keytab here")
	}
	j.Keytab, j.Principal = m.options["keyTab"], m.options["principal"]
	if j.Keytab == "" || j.Principal == "" {
		return fmt.Errorf("Krb5LoginModule needs keyTab and principal")
	}
	return nil
}

// jaasModule is one login module in a section.
type jaasModule struct {
	line    int
	class   string
	options map[string]string
	// repeated are the options that were given more than once. As in Java, the last value counts.
	repeated []string
	// unsupported is the error for a value that only Java can read. It matters only in the section that is used.
	unsupported error
}

// jaasReader splits the text into words, quoted strings and punctuation.
type jaasReader struct {
	rest string
	line int
}

// token is a word, a quoted string or, if punct is not 0, one of { } ; =.
type token struct {
	text  string
	punct byte
	line  int
	// unsupported is set if only Java can read the string.
	unsupported error
}

func (t token) is(punct byte) bool { return t.punct == punct }

// endOfText is the value of token.punct at the end of the text.
const endOfText = 0xff

func (r *jaasReader) fail(line int, format string, args ...any) error {
	return fmt.Errorf("%d: %s", line, fmt.Sprintf(format, args...))
}

var (
	jaasBlank = regexp.MustCompile(`^(?s:[\x00- ]|//[^\n]*|/\*.*?\*/)*`)
	// As in Java, a word consists of letters, digits and $ _ - * .
	jaasToken  = regexp.MustCompile(`^(?:[{};=]|"(?:[^"\\\n]|\\.)*"|[\w$*.\x{80}-\x{10ffff}-]+)`)
	jaasEscape = regexp.MustCompile(`\\.`)
)

func (r *jaasReader) next() (token, error) {
	blank := jaasBlank.FindString(r.rest)
	r.line += strings.Count(blank, "\n")
	text := jaasToken.FindString(r.rest[len(blank):])
	r.rest = r.rest[len(blank)+len(text):]
	t := token{line: r.line, text: text}
	switch {
	case text == "" && r.rest == "":
		t.punct = endOfText
	case text == "" && strings.HasPrefix(r.rest, "/*"):
		return t, r.fail(t.line, "a comment that does not end")
	case text == "" && r.rest[0] == '"':
		return t, r.fail(t.line, "a string that does not end on its line")
	case text == "":
		return t, r.fail(t.line, "an unexpected %q: values with more than letters and digits need quotes, "+
			"and comments begin with //", r.rest[:1])
	case !utf8.ValidString(text):
		return t, r.fail(t.line, "%v", input.ErrEncoding)
	case strings.ContainsAny(text[:1], "{};="):
		t.punct = text[0]
	case text[0] == '"':
		return r.unquoted(t), nil
	}
	return t, nil
}

// unquoted removes the quotes from t, and replaces its escape sequences.
func (r *jaasReader) unquoted(t token) token {
	digit := false
	t.text = jaasEscape.ReplaceAllStringFunc(t.text[1:len(t.text)-1], func(escaped string) string {
		c := escaped[1]
		digit = digit || c >= '0' && c <= '7'
		if at := strings.IndexByte("ntrbf", c); at >= 0 {
			return "\n\t\r\b\f"[at : at+1]
		}
		return escaped[1:]
	})
	if digit {
		t.unsupported = r.fail(t.line, `a \ before a digit`)
	} else if strings.Contains(t.text, "${") {
		t.unsupported = r.fail(t.line, "${…} is not expanded here: write the value")
	}
	return t
}

// expect reads the next token, which must be the punctuation punct, or a word or a string if punct is 0. what describes
// it in the error.
func (r *jaasReader) expect(punct byte, what string) (token, error) {
	t, err := r.next()
	if err == nil && !t.is(punct) {
		err = r.fail(t.line, "%s is missing", what)
	}
	return t, err
}

func parseJAAS(text string) (map[string][]jaasModule, error) {
	r := &jaasReader{rest: text, line: 1}
	sections := map[string][]jaasModule{}
	for {
		name, err := r.next()
		if err != nil {
			return nil, err
		}
		if name.is(endOfText) {
			return sections, nil
		}
		if !name.is(0) {
			return nil, r.fail(name.line, "the name of a section is missing")
		}
		if _, twice := sections[name.text]; twice {
			return nil, r.fail(name.line, "there are two sections %s", name.text)
		}
		if _, err := r.expect('{', "the { after the name of a section"); err != nil {
			return nil, err
		}
		if sections[name.text], err = r.section(); err != nil {
			return nil, err
		}
		if _, err := r.expect(';', "the ; after the } of a section"); err != nil {
			return nil, err
		}
	}
}

// section reads the modules of a section, up to and including its }.
func (r *jaasReader) section() ([]jaasModule, error) {
	var modules []jaasModule
	for {
		class, err := r.next()
		if err != nil {
			return nil, err
		}
		if class.is('}') {
			return modules, nil
		}
		if !class.is(0) {
			return nil, r.fail(class.line, "the class of a login module, or the } of the section, is missing")
		}
		m := jaasModule{line: class.line, class: class.text, options: map[string]string{}}
		flag, err := r.expect(0, "required, requisite, sufficient or optional")
		if err != nil {
			return nil, err
		}
		switch strings.ToLower(flag.text) {
		case "required", "requisite", "sufficient", "optional":
		default:
			return nil, r.fail(flag.line, "required, requisite, sufficient or optional is missing after the class")
		}
		if err := r.options(&m); err != nil {
			return nil, err
		}
		modules = append(modules, m)
	}
}

// options reads the options of a module, up to and including its semicolon.
func (r *jaasReader) options(m *jaasModule) error {
	for {
		key, err := r.next()
		if err != nil {
			return err
		}
		if key.is(';') {
			return nil
		}
		if !key.is(0) {
			return r.fail(key.line, "the ; after the last option of the module is missing")
		}
		if _, err := r.expect('=', "the = of an option"); err != nil {
			return err
		}
		value, err := r.expect(0, "the value of an option")
		if err != nil {
			return err
		}
		if _, twice := m.options[key.text]; twice {
			m.repeated = append(m.repeated, key.text)
		}
		m.options[key.text], m.unsupported = value.text, cmp.Or(m.unsupported, key.unsupported, value.unsupported)
	}
}

// Login holds the credentials in a client's JAAS section: a user and password, or a keytab and principal.
type Login struct {
	sasl.Password
	Keytab, Principal string
}

// ReadLogin reads the JAAS section of a client, or of a server that logs in to other servers. ZooKeeper calls these
// sections Client and QuorumLearner. Errors never quote an option's value.
func ReadLogin(path, section string) (Login, error) {
	var l Login
	err := readSection(path, section, func(m jaasModule) error {
		if m.class == digestModule || m.class != krb5Module && m.options["username"] != "" {
			l.Password = sasl.Password{User: m.options["username"], Password: m.options["password"]}
			return nil
		}
		var j JAAS
		err := j.addModule(m)
		l.Keytab, l.Principal = j.Keytab, j.Principal
		return err
	})
	if err == nil && l.Keytab == "" && (l.User == "" || l.Password.Password == "") {
		err = fmt.Errorf("%s: the section %s has neither username and password nor a keytab", path, section)
	}
	return l, err
}
