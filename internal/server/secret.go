package server

import (
	"strings"

	"github.com/rs/zerolog"

	"github.com/hquorum/hquorum/internal/config"
	"github.com/hquorum/hquorum/internal/member/peers"
)

// secretWeaknesses reads the members' secret, and returns a function that says why strangers might know it, or "".
// That function judges the secret that was read, because a member keeps using it until it restarts.
func secretWeaknesses(o config.Options) func() string {
	secrets, _ := peers.ReadSecrets(o.Member.SecretFile) // there may be none, and the backend reports any other error
	return func() string { return strings.Join(secrets.Weaknesses(o.Member.SecretFile), ", and ") }
}

func warnOfSecret(o config.Options, log zerolog.Logger) {
	if weaknesses := secretWeaknesses(o)(); weaknesses != "" {
		log.Warn().Msg(weaknesses + ": " + peers.WeakSecretAdvice)
	}
}
