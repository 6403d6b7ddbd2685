package authorkeys

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/ledger"
)

// Next returns the key that takes over at the next rotation.
func (d Dir) Next() (ledger.Key, error) {
	if d.UsesCIKey() {
		return ledger.Key{}, errNoNextKey
	}
	key, found, err := loadKey(d.path(nextKeyFile))
	if err == nil && !found {
		err = fmt.Errorf("%w: %s; put it back there", fs.ErrNotExist, d.path(nextKeyFile))
	}
	return key, err
}

// Upcoming returns the key that will become the signing key two rotations from now, creating it if necessary.
func (d Dir) Upcoming() (ledger.Key, error) { return LoadOrCreateKey(d.path(upcomingKeyFile)) }

// Stage prepares a key rotation. It generates a new signing key and its successor, and saves them in temporary key
// files. It never reuses the keys of a failed rotation, because a backup may contain those. It implements
// identity.AuthorFiles.
func (d Dir) Stage() (signing, next ledger.Key, err error) {
	if signing, err = createKey(d.path(stagedSigningKeyFile)); err != nil {
		return signing, next, err
	}
	next, err = createKey(d.path(stagedNextKeyFile))
	return signing, next, err
}

// Settle completes a key rotation on disk. It renames the key files to match keys, the author's current keys according
// to the log, and returns the signing key. It is not an error if that key is missing or not in keys: fetching images
// needs no key, and another rotation can replace it.
func (d Dir) Settle(keys ledger.KeyState) (ledger.Key, error) {
	if err := d.installStaged(keys); err != nil {
		return ledger.Key{}, err
	}
	signing, _, err := loadKey(d.path(signingKeyFile))
	if err != nil {
		return signing, err
	}
	next, found, err := loadKey(d.path(nextKeyFile))
	if err != nil {
		return signing, err
	}
	if found && keys.Has(next.Public()) && !keys.Has(signing.Public()) {
		if err := d.rename(nextKeyFile, signingKeyFile); err != nil {
			return signing, err
		}
		signing, found = next, false
	}
	if found {
		return signing, nil
	}
	upcoming, found, err := loadKey(d.path(upcomingKeyFile))
	if err == nil && found && slices.Contains(keys.Next, upcoming.Public().Fingerprint()) {
		err = d.rename(upcomingKeyFile, nextKeyFile)
	}
	return signing, err
}

// installStaged renames the key files that [Dir.Stage] prepared to signing.key and next.key, if keys shows that the
// log has rotated to them.
func (d Dir) installStaged(keys ledger.KeyState) error {
	signing, found, err := loadKey(d.path(stagedSigningKeyFile))
	if found && keys.Has(signing.Public()) {
		err = d.rename(stagedSigningKeyFile, signingKeyFile)
	}
	if err != nil {
		return err
	}
	next, found, err := loadKey(d.path(stagedNextKeyFile))
	if !found || !slices.Contains(keys.Next, next.Public().Fingerprint()) {
		return err
	}
	// An abandoned proposal leaves a key that earlier copies have, and that the next proposal would use.
	if err := os.Remove(d.path(upcomingKeyFile)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return d.rename(stagedNextKeyFile, nextKeyFile)
}

func (d Dir) rename(from, to string) error {
	if err := os.Rename(d.path(from), d.path(to)); err != nil {
		return err
	}
	return durable.SyncDir(d.dir)
}
