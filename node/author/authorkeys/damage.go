package authorkeys

import (
	"errors"
	"io/fs"
	"os"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/store/damage"
)

// CheckKeyFile returns an error if the file at path holds no private key.
func CheckKeyFile(path string) error {
	b, err := os.ReadFile(path)
	if err == nil {
		_, err = readKey(b)
	}
	return err
}

// damaged classifies an error from reading one of the author's files.
func (d Dir) damaged(name string, err error) error {
	return damage.Classify(d.path(name), err, "the node never replaces an author's keys. Put the file back from a backup. "+
		"If this author has signed nothing, move "+d.dir+" away to get a new one (docs/damage.md)")
}

// checkFiles returns an error if the author's ID or keys exist, but cannot be read.
func (d Dir) checkFiles() error {
	if _, err := d.id(); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return d.damaged(authorIDFile, err)
	}
	for _, name := range []string{signingKeyFile, nextKeyFile} {
		if err := CheckKeyFile(d.path(name)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return d.damaged(name, err)
		}
	}
	return nil
}

// checkIDIsNotLost returns an error if key took over a log in l at a rotation. Without its ID file, the node would
// begin another author with that key.
func (d Dir) checkIDIsNotLost(key ledger.Key, l *ledger.Ledger) error {
	for after := ledger.AuthorID(""); ; {
		heads, err := l.Heads(after, 1000)
		if err != nil || len(heads) == 0 {
			return err
		}
		for _, head := range heads {
			after = head.Author
			keys, err := l.Keys(head.Author)
			if err != nil || !keys.Has(key.Public()) {
				continue
			}
			if changes, err := l.KeyChanges(head.Author); err != nil || changes > 0 {
				return d.damaged(authorIDFile, errors.New("it is missing; the signing key belongs to "+string(head.Author)))
			}
		}
	}
}

// MismatchedKey returns the path of the signing key or the next key, if only the other one fits keys. A flipped bit
// can turn a key into another valid one. It returns "" for an author with several key holders.
func (d Dir) MismatchedKey(keys ledger.KeyState) string {
	signing, hasSigning, _ := loadKey(d.path(signingKeyFile)) // Open reports errors
	next, hasNext, _ := loadKey(d.path(nextKeyFile))
	if !hasSigning || !hasNext || len(keys.Keys) != 1 || len(keys.Next) != 1 {
		return ""
	}
	switch signingFits, nextFits := keys.Has(signing.Public()), keys.Next[0] == next.Public().Fingerprint(); {
	case signingFits && !nextFits:
		return d.path(nextKeyFile)
	case nextFits && !signingFits:
		return d.path(signingKeyFile)
	}
	return ""
}
