package main

import (
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"
)

// parseKey returns the current key of a key file.
func parseKey(text string) ([]byte, error) {
	line, _, _ := strings.Cut(strings.TrimSpace(text), "\n")
	secret, err := base64.RawStdEncoding.DecodeString(strings.NewReplacer("-", "+", "_", "/", "=", "").Replace(strings.TrimSpace(line)))
	if err != nil || len(secret) < 32 {
		return nil, errors.New("the key file must begin with at least 32 bytes in base64: create a key with `raftmesh keygen`")
	}
	return secret, nil
}

// fields puts the length before each part.
func fields(parts ...string) (joined []byte) {
	for _, part := range parts {
		joined = append(binary.BigEndian.AppendUint32(joined, uint32(len(part))), part...)
	}
	return joined
}

// boxes seals or opens the boxes of one direction of one stream.
type boxes struct {
	namespace         string
	keyID, associated []byte
	aead              cipher.AEAD
	next              uint64 // lowest sequence that has not been used
}

// newBoxes derives the key of one direction. The salts are the client's followed by the member's.
func newBoxes(secret, salts []byte, namespace string, client, member peer.ID, direction string) (*boxes, error) {
	keyID, err := hkdf.Key(sha256.New, secret, nil, string(fields("raftmesh v1", "key id")), 8)
	if err != nil {
		return nil, err
	}
	info := fields("raftmesh v1", "commands", namespace, client.String(), member.String(), direction)
	key, err := hkdf.Key(sha256.New, secret, salts, string(info), 32)
	if err != nil {
		return nil, err
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, err
	}
	aead, err := cipher.NewGCM(block)
	return &boxes{namespace, keyID, fields("commands", direction, namespace, string(keyID), ""), aead, 0}, err
}

func nonce(sequence uint64) []byte { return binary.BigEndian.AppendUint64(make([]byte, 4), sequence) }

// seal returns a frame with one box, which contains the given frame.
func (b *boxes) seal(frame encoded) encoded {
	box := encoded{}.bytes(boxNamespace, []byte(b.namespace)).bytes(boxKeyID, b.keyID).uint(boxSequence, b.next)
	box = box.bytes(boxSealed, b.aead.Seal(nil, nonce(b.next), frame, b.associated))
	b.next++
	return encoded{}.bytes(frameSealed, encoded{}.bytes(sealedBoxes, box))
}

// open returns the frame in a box.
func (b *boxes) open(box decoded) (decoded, error) {
	sequence := box.uints[boxSequence]
	frame, err := b.aead.Open(nil, nonce(sequence), box.bytes[boxSealed], b.associated)
	if err != nil || sequence < b.next {
		return decoded{}, errors.New("the member sent a box that does not decrypt or is repeated")
	}
	b.next = sequence + 1
	return decode(frame, frameSchema)
}

// isLast tells whether a refusal names the box that was sealed last.
func (b *boxes) isLast(refusal decoded) bool {
	return string(refusal.bytes[boxNamespace]) == b.namespace && bytes.Equal(refusal.bytes[boxKeyID], b.keyID) &&
		refusal.uints[boxSequence]+1 == b.next
}
