package authorkeys

import (
	"errors"
	"fmt"

	"github.com/dockchains/dockchain/ledger"
)

// ErrSeveralKeys means that the author needs more than one signature, so this node cannot keep a journal.
var ErrSeveralKeys = errors.New("a journal is signed by one key, but several must sign for this author")

// A Keyring looks up an author's signing key on each use, because it may rotate while the node runs.
type Keyring struct {
	ledger *ledger.Ledger
	author ledger.AuthorID
	files  Dir
}

// Keyring returns the Keyring of author, whose log is in l.
func (d Dir) Keyring(l *ledger.Ledger, author ledger.AuthorID) Keyring { return Keyring{l, author, d} }

// MaySign returns [ErrSeveralKeys] if the author needs more than one signature.
func (k Keyring) MaySign() error {
	keys, err := k.ledger.Keys(k.author)
	if err == nil && keys.Threshold > 1 {
		err = ErrSeveralKeys
	}
	return err
}

// Current returns the author's signing key on this machine. It fails if the author's entries need signatures from more
// than one key.
func (k Keyring) Current() (ledger.Key, error) {
	if err := k.MaySign(); err != nil {
		return ledger.Key{}, err
	}
	return k.Local()
}

// Local returns the author's key on this machine, even if other keys must sign too.
func (k Keyring) Local() (ledger.Key, error) {
	keys, err := k.ledger.Keys(k.author)
	if err != nil {
		return ledger.Key{}, err
	}
	// During a rotation, the new key signs before its file is renamed.
	for _, name := range []string{stagedSigningKeyFile, signingKeyFile, nextKeyFile} {
		if key, found, err := loadKey(k.files.path(name)); err != nil {
			return ledger.Key{}, err
		} else if found && keys.Has(key.Public()) {
			return key, nil
		}
	}
	return ledger.Key{}, fmt.Errorf("%w: the key that signs for this author is not here", ledger.ErrBadKey)
}
