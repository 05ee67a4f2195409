package peers

import (
	"bytes"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"unicode/utf8"

	"github.com/hquorum/hquorum/internal/base/input"
)

// made matches a secret that NewSecret has made.
const made = `[A-Za-z0-9+/]{43}=`

var (
	// appended matches the output of NewSecret at the end of a file.
	appended = regexp.MustCompile(made + `\r?\n?$`)
	// remark matches a comment with several words, and a secret that has been commented out.
	remark = regexp.MustCompile(`^(#|;|//).*\s|^#+` + made + `$`)
	// wide matches text in UTF-16, which must not be taken for random bytes.
	wide = regexp.MustCompile(`([ -~]\x00){16}`)
)

// parse returns the secrets in the content of a file. Its error is the predicate of a sentence about the file.
func parse(content []byte) (Secrets, error) {
	text, err := input.Decode(content)
	if err == nil && !isRaw(text) {
		return parseText(text)
	}
	if err != nil && wide.Match(content) {
		return nil, errors.New("is in UTF-16 without a byte order mark: save it as UTF-8")
	}
	if len(content) < minSecretBytes {
		return nil, tooShort(content)
	}
	// The whole file always counts, because existing secret files derive their keys from it.
	whole := Secrets{content}
	if lines := withoutComments(text); err == nil && len(lines) > 0 && !slices.ContainsFunc(lines, isRaw) {
		secrets, _ := parseLines(lines) // text with comments in another language; otherwise raw bytes after all
		return append(secrets, whole...), nil
	}
	if old, next := cutAppended(content); next != nil {
		secrets, _ := parse(old) // if that is no secret, then the file is a single one
		if bare := bytes.TrimSuffix(old, []byte("\n")); len(bare) >= minSecretBytes && len(bare) < len(old) {
			secrets = append(secrets, bare) // the line break may have been appended, too
		}
		return append(append(secrets, next), whole...), nil
	}
	return whole, nil
}

// parseText returns the secrets in ASCII text.
func parseText(text []byte) (Secrets, error) {
	if lines := withoutComments(text); len(lines) > 0 {
		return parseLines(lines)
	}
	lines := nonEmptyLines(text)
	if len(lines) == 0 {
		return nil, errors.New("is empty")
	}
	secrets, err := parseLines(lines) // a passphrase may look like a comment
	if err != nil {
		return nil, errors.New("has only comments")
	}
	return secrets, nil
}

func parseLines(lines [][]byte) (Secrets, error) {
	if len(lines) > maxSecrets {
		return nil, fmt.Errorf("is too long: it may have %d secrets, one on each line", maxSecrets)
	}
	secrets := slices.Clone(Secrets(lines))
	for _, line := range lines {
		if len(line) < minSecretBytes {
			return nil, tooShort(line)
		}
		if line[0] == '\\' && isComment(line[1:]) {
			secrets = append(secrets, line[1:])
		}
		// A new secret was appended to a file without a final line break, unless the beginning is just a label.
		if old, next := cutAppended(line); next != nil && !guessable(old) {
			secrets = append(secrets, old, next)
		}
	}
	return secrets, nil
}

func tooShort(secret []byte) error {
	return fmt.Errorf("has a secret that is too short: %d bytes, and it needs %d", len(secret), minSecretBytes)
}

// cutAppended splits content into an older secret and the output of NewSecret. next is nil if it has no such parts.
func cutAppended(content []byte) (old, next []byte) {
	at := appended.FindIndex(content)
	if at == nil || at[0] < minSecretBytes {
		return nil, nil
	}
	return content[:at[0]], bytes.TrimSpace(content[at[0]:])
}

func nonEmptyLines(text []byte) (lines [][]byte) {
	for line := range bytes.Lines(text) {
		if line = bytes.TrimSpace(line); len(line) > 0 {
			lines = append(lines, line)
		}
	}
	return lines
}

func withoutComments(text []byte) [][]byte { return slices.DeleteFunc(nonEmptyLines(text), isComment) }

// isComment reports whether a line is a comment. A random password that happens to begin with # is not.
func isComment(line []byte) bool {
	if bytes.ContainsFunc(line, func(r rune) bool { return r == '\n' || isControl(r) }) {
		return false
	}
	return remark.Match(line) ||
		line[0] == '#' && utf8.Valid(line) && (len(line) < minSecretBytes || isRaw(line) || guessable(line))
}

func isControl(r rune) bool { return r < ' ' && r != '\n' && r != '\t' }

func isRaw(text []byte) bool {
	return bytes.ContainsFunc(text, func(r rune) bool { return r > '~' || isControl(r) })
}
