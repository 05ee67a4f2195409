package krb5

import (
	"crypto/rand"
	"errors"
	"fmt"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/iana/etypeID"
	"github.com/jcmturner/gokrb5/v8/iana/keyusage"
	"github.com/jcmturner/gokrb5/v8/types"
)

// encryption is what is known of an encryption type, in bytes.
type encryption struct{ key, mac int }

// encryptions are those that are taken: AES. gokrb5 has sizes of its own, but not
// the right one for each key.
var encryptions = map[int32]encryption{
	etypeID.AES128_CTS_HMAC_SHA1_96:    {key: 16, mac: 12},
	etypeID.AES256_CTS_HMAC_SHA1_96:    {key: 32, mac: 12},
	etypeID.AES128_CTS_HMAC_SHA256_128: {key: 16, mac: 16},
	etypeID.AES256_CTS_HMAC_SHA384_192: {key: 32, mac: 24},
}

// PreferredEncTypes gives the encryption types that are taken, the best known first.
func PreferredEncTypes() []int32 {
	return []int32{
		etypeID.AES256_CTS_HMAC_SHA1_96, etypeID.AES128_CTS_HMAC_SHA1_96,
		etypeID.AES128_CTS_HMAC_SHA256_128, etypeID.AES256_CTS_HMAC_SHA384_192,
	}
}

// KnownEncType reports whether an encryption type is taken.
func KnownEncType(kind int32) bool {
	_, known := encryptions[kind]
	return known
}

// confounder is the length of what is encrypted in front of every message.
const confounder = 16

// Key is one of AES, of the right length. Make it with NewKey.
type Key struct {
	types.EncryptionKey
	encryption
	chosen byte // byAcceptor or 0
}

// NewKey refuses a key of another kind; whose says in the error which it is.
func NewKey(k types.EncryptionKey, whose string) (Key, error) {
	e, known := encryptions[k.KeyType]
	switch {
	case !known:
		return Key{}, fmt.Errorf("%s has encryption type %d: only AES (17 to 20) is supported, not RC4, 3DES or DES",
			whose, k.KeyType)
	case len(k.KeyValue) != e.key:
		return Key{}, fmt.Errorf("%s has %d bytes but its encryption type needs %d", whose, len(k.KeyValue), e.key)
	}
	return Key{EncryptionKey: k, encryption: e}, nil
}

// Another makes a new key of the same kind.
func (k Key) Another() Key {
	k.KeyValue = make([]byte, k.key)
	_, _ = rand.Read(k.KeyValue) // never fails
	return k
}

// ByAcceptor is the key as one that the acceptor chose, which all messages say.
func (k Key) ByAcceptor() Key {
	k.chosen = byAcceptor
	return k
}

// Open decrypts. gokrb5 wants the length to be looked at before.
func (k Key) Open(data types.EncryptedData, usage uint32) ([]byte, bool) {
	if data.EType != k.KeyType || len(data.Cipher) < confounder+k.mac {
		return nil, false
	}
	text, err := crypto.DecryptEncPart(data, k.EncryptionKey, usage)
	return text, err == nil
}

// Side says who made a message.
type Side byte

// The sides.
const (
	Initiator Side = 0
	Acceptor  Side = fromAcceptor
)

// Of a wrap token's flags (RFC 4121, 4.2.2).
const (
	fromAcceptor = 1
	sealed       = 2
	byAcceptor   = 4
)

// usage is the key usage of a side's wrap tokens.
func (s Side) usage() uint32 {
	if s == Acceptor {
		return keyusage.GSSAPI_ACCEPTOR_SEAL
	}
	return keyusage.GSSAPI_INITIATOR_SEAL
}

// Wrap makes the token of a message that is not encrypted.
func (k Key) Wrap(from Side, sequence uint64, message []byte) ([]byte, error) {
	t := gssapi.WrapToken{Flags: byte(from) | k.chosen, EC: uint16(k.mac), SndSeqNum: sequence, Payload: message}
	if err := t.SetCheckSum(k.EncryptionKey, from.usage()); err != nil {
		return nil, fmt.Errorf("wrap: %w", err)
	}
	return t.Marshal()
}

// Unwrap returns the message of a token from that side.
func (k Key) Unwrap(from Side, token []byte) ([]byte, error) {
	const header = gssapi.HdrLen
	if len(token) < header+k.mac {
		return nil, fmt.Errorf("a message of %d bytes is not a wrap token for the ticket's encryption", len(token))
	}
	var t gssapi.WrapToken
	if err := t.Unmarshal(unrotate(token), from == Acceptor); err != nil || t.Flags&sealed != 0 || int(t.EC) != k.mac {
		return nil, errors.New("a message that is not a wrap token without encryption")
	}
	if ok, err := t.Verify(k.EncryptionKey, from.usage()); !ok || err != nil {
		return nil, errors.New("a message that was not made with the ticket's key")
	}
	return t.Payload, nil
}
