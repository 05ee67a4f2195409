package krb5

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"

	"github.com/jcmturner/gokrb5/v8/crypto"
	"github.com/jcmturner/gokrb5/v8/gssapi"
	"github.com/jcmturner/gokrb5/v8/types"
)

// The offsets of a wrap token's fields: the number of filler bytes, the body's rotation, and the sequence number.
const (
	fillerAt   = 4
	rotationAt = 6
	numberAt   = 8
)

// Seal encrypts a message into a wrap token (RFC 4121, 4.2.4).
func (k Key) Seal(from Side, sequence uint64, message []byte) ([]byte, error) {
	header := []byte{5, 4, byte(from) | sealed | k.chosen, 0xff, 0, 0, 0, 0}
	header = binary.BigEndian.AppendUint64(header, sequence)
	body, err := crypto.GetEncryptedData(slices.Concat(message, header), k.EncryptionKey, from.usage(), 0)
	if err != nil {
		return nil, fmt.Errorf("seal: %w", err)
	}
	return append(header, body.Cipher...), nil
}

// Unseal decrypts a wrap token that the given side has sent, and returns its message.
func (k Key) Unseal(from Side, token []byte) ([]byte, error) {
	const size = gssapi.HdrLen
	if len(token) <= size || token[2]&(fromAcceptor|sealed) != byte(from)|sealed {
		return nil, errors.New("a message that is not an encrypted wrap token")
	}
	token = unrotate(token)
	text, ok := k.Open(types.EncryptedData{EType: k.KeyType, Cipher: token[size:]}, from.usage())
	end := len(text) - size - int(binary.BigEndian.Uint16(token[fillerAt:]))
	if !ok || end < 0 || !bytes.HasSuffix(text, token[:size]) { // the header is repeated inside
		return nil, errors.New("a message that was not encrypted with the ticket's key")
	}
	return text[:end], nil
}

// unrotate returns a copy of token with the rotation of its body undone. token must be longer than its header.
func unrotate(token []byte) []byte {
	header, body := token[:gssapi.HdrLen], token[gssapi.HdrLen:]
	turned := int(binary.BigEndian.Uint16(header[rotationAt:])) % len(body)
	straight := slices.Concat(header, body[turned:], body[:turned])
	binary.BigEndian.PutUint16(straight[rotationAt:], 0)
	return straight
}

// Number returns the sequence number of a token that Unwrap or Unseal has accepted.
func Number(token []byte) uint64 { return binary.BigEndian.Uint64(token[numberAt:]) }
