package peers

import (
	"bytes"
	"os"
	"slices"
	"strings"
)

// WeakSecretAdvice says what to do about Weaknesses.
const WeakSecretAdvice = "anyone who knows it can join the quorum and read everything. Change it to one that `hquorum secret` " +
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
func guessable(secret []byte) bool { return repeats(secret) || isProse(secret) }

// repeats reports whether most bytes follow from the byte before them.
func repeats(secret []byte) bool {
	const minSurprises = 14 // 32 random hexadecimal digits have about 26
	surprises := map[[2]byte]bool{}
	for i := 1; i < len(secret); i++ {
		if step := secret[i] - secret[i-1]; step != 1 && step != 255 {
			surprises[[2]byte{secret[i-1], secret[i]}] = true
		}
	}
	return len(surprises) < minSurprises
}

// isProse reports whether a secret has several words, or as many small letters and vowels as words have.
func isProse(secret []byte) bool {
	if bytes.ContainsFunc(secret, isControl) || appended.Match(secret) {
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
