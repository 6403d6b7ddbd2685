package ledger

import (
	"encoding/base64"
	"fmt"
	"strings"
)

// Holder describes one of several people who sign jointly as one author. It has that person's public key and the
// fingerprint of the key that will replace it. The other signers need both to add the person to the author's keys.
type Holder struct {
	Key  PublicKey
	Next string // fingerprint of the holder's next key
}

// holderPrefix starts the line of text that carries the public key of one signer of a multi-signature author.
const holderPrefix = "dockchain-holder"

// MaxHolder is the maximum size in bytes of an encoded [Holder], which describes one signer of a multi-signature
// author.
const MaxHolder = 160

// Encode returns one line:
//
//	dockchain-holder+<base64 of 0x01 || public key>+<fingerprint of the next key>
func (h Holder) Encode() []byte {
	b := []byte(holderPrefix + "+")
	b = base64.StdEncoding.AppendEncode(b, h.Key.encoded())
	return fmt.Appendf(b, "+%s\n", h.Next)
}

// ParseHolder parses the output of [Holder.Encode]. The base64 field may itself contain the separator "+".
func ParseHolder(b []byte) (Holder, error) {
	var h Holder
	bad := fmt.Errorf("%w: use a line like %s+KEY+FINGERPRINT", ErrBadKey, holderPrefix)
	s, ok := strings.CutPrefix(string(b[:min(len(b), MaxHolder)]), holderPrefix+"+")
	if !ok || len(b) > MaxHolder {
		return h, bad
	}
	last := strings.LastIndexByte(s, '+')
	if last < 0 || !strings.HasSuffix(s, "\n") {
		return h, bad
	}
	raw, err := strictBase64.DecodeString(s[:last])
	h.Next = strings.TrimSuffix(s[last+1:], "\n")
	if err != nil || len(raw) != 1+len(h.Key) || raw[0] != algEd25519 || !isHex(h.Next, fingerprintLen) {
		return Holder{}, bad
	}
	copy(h.Key[:], raw[1:])
	if err := h.Key.check(); err != nil {
		return Holder{}, err
	}
	if string(h.Encode()) != string(b) {
		return Holder{}, bad
	}
	return h, nil
}

// With returns a copy of k with the holders' keys added. threshold becomes the number of signatures required both for
// ordinary entries and for the next change of keys.
func (k KeySet) With(threshold int, holders ...Holder) KeySet {
	k.Keys, k.Next = append([]PublicKey(nil), k.Keys...), append([]string(nil), k.Next...)
	for _, h := range holders {
		k.Keys, k.Next = append(k.Keys, h.Key), append(k.Next, h.Next)
	}
	k.Threshold, k.NextThreshold = threshold, threshold
	return k
}
