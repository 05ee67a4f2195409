package peers

import (
	"bytes"
	"crypto/rand"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"os"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/hquorum/hquorum/internal/base/input"
)

// This file reads the secret that the members of a quorum share, and detects a weak one. A file may hold two secrets,
// so that the secret can be rotated. Members trust each other if their files have one in common.

const (
	// minSecretBytes is the minimum length of a secret.
	minSecretBytes = 32
	maxSecrets     = 2
	maxFileBytes   = 4 << 10
	secretAdvice   = "make one with `hquorum secret`, and copy it to all members"
)

// Secrets holds the secrets of one file.
type Secrets [][]byte

// NewSecret returns a random secret as a line of text.
func NewSecret() []byte {
	random := make([]byte, minSecretBytes)
	_, _ = rand.Read(random) // never fails
	return append(base64.StdEncoding.AppendEncode(nil, random), '\n')
}

// ReadSecrets reads a text file with one secret on each line, or a file of raw bytes. Errors never quote the content.
func ReadSecrets(path string) (Secrets, error) {
	file, err := os.Open(path)
	switch {
	case os.IsNotExist(err):
		return nil, fmt.Errorf("%w; %s", err, secretAdvice)
	case os.IsPermission(err):
		return nil, fmt.Errorf("%w; give the file to the server's user (chown hquorum %s)", err, path)
	case err != nil:
		return nil, err
	}
	defer file.Close()
	content, err := io.ReadAll(io.LimitReader(file, maxFileBytes+1))
	if err != nil {
		return nil, err
	}
	if len(content) > maxFileBytes {
		return nil, fmt.Errorf("%s is too long: it may have %d bytes; %s", path, maxFileBytes, secretAdvice)
	}
	secrets, err := parseSecrets(content)
	if err != nil {
		return nil, fmt.Errorf("%s %w; %s", path, err, secretAdvice)
	}
	return secrets, nil
}

// generatedPattern matches a secret from NewSecret.
const generatedPattern = `[A-Za-z0-9+/]{43}=`

var (
	// appendedPattern matches the output of NewSecret at the end of a file.
	appendedPattern = regexp.MustCompile(generatedPattern + `\r?\n?$`)
	// commentPattern matches a comment with several words, and a secret that has been commented out.
	commentPattern = regexp.MustCompile(`^(#|;|//).*\s|^#+` + generatedPattern + `$`)
	// utf16Pattern matches text in UTF-16, which must not be taken for random bytes.
	utf16Pattern = regexp.MustCompile(`([ -~]\x00){16}`)
)

// parseSecrets returns the secrets in the content of a file. Its error text completes a sentence that begins with the
// file's name.
func parseSecrets(content []byte) (Secrets, error) {
	text, err := input.Decode(content)
	if err == nil && !isRaw(text) {
		return parseText(text)
	}
	if err != nil && utf16Pattern.Match(content) {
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
		secrets, _ := parseSecrets(old) // if that is no secret, then the file is a single one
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
	at := appendedPattern.FindIndex(content)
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
	return commentPattern.Match(line) ||
		line[0] == '#' && utf8.Valid(line) && (len(line) < minSecretBytes || isRaw(line) || guessable(line))
}

func isControl(r rune) bool { return r < ' ' && r != '\n' && r != '\t' }

func isRaw(text []byte) bool {
	return bytes.ContainsFunc(text, func(r rune) bool { return r > '~' || isControl(r) })
}

// WeakSecretAdvice is the advice to show with the result of Weaknesses.
const WeakSecretAdvice = "" +
	"anyone who knows it can join the quorum and read everything. Change it to one that `hquorum secret` " +
	"has made, and let only the server's user read the file (chmod o-r)"

// Weaknesses returns a phrase for each reason why strangers might know s, which was read from the file at path.
func (s Secrets) Weaknesses(path string) (all []string) {
	switch {
	case slices.ContainsFunc(s, isComment):
		all = append(all, "the secret in "+path+" looks like a comment, so it may be easy to guess")
	case slices.ContainsFunc(s, guessable):
		all = append(all, "the secret in "+path+" is easy to guess")
	case len(s) > 1 && slices.ContainsFunc(s, func(secret []byte) bool { return secret[0] == '#' && !isRaw(secret) }):
		all = append(all, "a line of "+path+" begins with # and still counts as a secret")
	}
	if info, err := os.Stat(path); err == nil && info.Mode().Perm()&0o004 != 0 {
		all = append(all, "everybody can read the secret in "+path)
	}
	return all
}

// guessable reports whether a secret consists of repetitions, sequences or words. It has no dictionary, so a secret
// that passes may still be weak.
func guessable(secret []byte) bool { return isRepetitive(secret) || isProse(secret) }

// isRepetitive reports whether most bytes are predictable from the previous byte, as in repetitions and sequences.
func isRepetitive(secret []byte) bool {
	const minSurprises = 14 // 32 random hexadecimal digits have about 26
	surprises := map[[2]byte]bool{}
	for i := 1; i < len(secret); i++ {
		if step := secret[i] - secret[i-1]; step != 1 && step != 255 {
			surprises[[2]byte{secret[i-1], secret[i]}] = true
		}
	}
	return len(surprises) < minSurprises
}

// isProse reports whether a secret has several words, or as many lower-case letters and vowels as words have.
func isProse(secret []byte) bool {
	if bytes.ContainsFunc(secret, isControl) || appendedPattern.Match(secret) {
		return false
	}
	var small, vowels, hex int
	for _, b := range secret {
		if 'a' <= b && b <= 'z' {
			small++
		}
		if strings.IndexByte("aeiou", b) >= 0 {
			vowels++
		}
		if strings.IndexByte("0123456789abcdef-", b) >= 0 {
			hex++
		}
	}
	return len(bytes.Fields(secret)) > 3 && 2*small > len(secret) ||
		3*small > 2*len(secret) && 4*vowels > small && hex < len(secret)
}
