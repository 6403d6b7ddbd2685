package keeper

import (
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"errors"
	"hash/crc32"
	"strings"

	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// KeyPrefix begins a key for CI. The rest is its JSON and a CRC-32, in unpadded URL-safe base64. GitLab can mask that.
const KeyPrefix = "dockchain-ci:"

// ErrBadKey means that a text is not a whole key for CI. No error quotes the text.
var ErrBadKey = errors.New("it is not a whole key for CI; copy all that dockchain author ci-key prints")

// A CIKey is all that a job needs to sign as an author.
type CIKey struct {
	Network    string `json:"network"`
	FirstEntry []byte `json:"first_entry"`
	LogSize    uint64 `json:"log_size"`             // when the key was made; a shorter log has lost entries
	SigningKey string `json:"signing_key"`          // in PEM
	Keeper     string `json:"keeper"`               // with its peer ID
	Invitation string `json:"invitation,omitempty"` // to a private network
}

// Author returns the ID of the author as whom k signs.
func (k CIKey) Author() string { return string(ledger.AuthorIDOf(k.FirstEntry)) }

// Encode returns k as one line.
func (k CIKey) Encode() string {
	b, _ := json.Marshal(k) // cannot fail
	return KeyPrefix + base64.RawURLEncoding.EncodeToString(binary.BigEndian.AppendUint32(b, crc32.ChecksumIEEE(b)))
}

// ParseCIKey reads what Encode wrote. It ignores white space, and quotes around it.
func ParseCIKey(text string) (k CIKey, _ error) {
	encoded, ok := strings.CutPrefix(strings.Join(strings.Fields(typed.Word(text)), ""), KeyPrefix)
	b, err := base64.RawURLEncoding.DecodeString(encoded)
	end := len(b) - crc32.Size
	if !ok || err != nil || end < 0 || crc32.ChecksumIEEE(b[:end]) != binary.BigEndian.Uint32(b[end:]) {
		return k, ErrBadKey
	}
	if err := json.Unmarshal(b[:end], &k); err != nil {
		return CIKey{}, ErrBadKey
	}
	return k, nil
}
