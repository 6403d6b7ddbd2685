package authorkeys

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/typed"
	"github.com/dockchains/dockchain/ledger"
)

// MadeHolder describes the new keys of one key holder of a multisig author.
type MadeHolder struct {
	Key    string `json:"key"`    // fingerprint of the new signing key
	Next   string `json:"next"`   // fingerprint of the key that takes over at the next key rotation
	Public string `json:"public"` // path of the public key file, NAME.pub, to give to the other signers
}

// MakeHolder creates the key files of one signer of a multisig author: the signing key NAME.key, its successor
// NAME.next.key, and NAME.pub for the other signers. For a key rotation, after names the signer's previous files; the
// signing key is then copied from AFTER.next.key.
func MakeHolder(name, after string) (MadeHolder, error) {
	for _, ending := range []string{".key", ".next.key", ".pub"} {
		if _, err := os.Stat(name + ending); !errors.Is(err, fs.ErrNotExist) {
			return MadeHolder{}, errors.Join(err, fmt.Errorf("%w: %s", fs.ErrExist, name+ending))
		}
	}
	var key ledger.Key
	var err error
	if after == "" {
		key, err = createKey(name + ".key")
	} else {
		key, err = copyKey(after+".next.key", name+".key")
	}
	if err != nil {
		return MadeHolder{}, err
	}
	next, err := createKey(name + ".next.key")
	if err != nil {
		return MadeHolder{}, err
	}
	h := ledger.Holder{Key: key.Public(), Next: next.Public().Fingerprint()}
	return MadeHolder{h.Key.Fingerprint(), h.Next, name + ".pub"}, durable.Write(name+".pub", h.Encode(), 0o644)
}

// LoadHolder reads and validates a NAME.pub file, which holds the public keys of one signer of a multisig author.
func LoadHolder(name string) (string, error) {
	b, err := typed.ReadFile(name, maxKeyFile)
	if err != nil {
		return "", err
	}
	if bytes.Contains(b, []byte("PRIVATE KEY")) {
		return "", fmt.Errorf("%w: %s is private, and nobody else may have it; use its NAME.pub", ledger.ErrBadKey, name)
	}
	_, err = ledger.ParseHolder(b)
	return string(b), err
}
