// Package identity holds this node's own author: its id, its signing keys, and whether it may sign.
package identity

import "github.com/dockchains/dockchain/ledger"

// Author is the author that this node signs as. Users know it as "me".
type Author struct {
	ID    ledger.AuthorID
	Key   ledger.Key // the current signing key; only signing.Signer may use it, under its lock
	Files AuthorFiles
	// UsesCIKey is set if the node signs with a key for CI. Key is zero if it was opened without that key this time.
	UsesCIKey bool
	// AbsentCIKey is then the fingerprint of the key that it had last.
	AbsentCIKey string
	// Again is set if this node lost the author's log and recreated its first entry.
	// The remaining entries must come from peers.
	Again bool
	// Given is set if peers may already have a copy of this author's log, even if it has only its first entry, because
	// the data directory was backed up.
	Given bool
	// Restored is non-nil if the keys come from a backup. They must not sign until [Restored.Settle] is called.
	Restored *Restored
}

// AuthorFiles stores the keys of this node's author. Each key is written to disk before any entry that names it is
// signed, so Settle can recover from a crash at any point.
type AuthorFiles interface {
	// Next returns the successor key: the key that the author's log has declared in advance for the next key rotation.
	Next() (ledger.Key, error)
	// Upcoming returns the key that will follow Next. It returns the same key until Settle promotes that key to Next.
	Upcoming() (ledger.Key, error)
	// Settle updates the key files to match the author's current key state, and returns the signing key.
	Settle(ledger.KeyState) (ledger.Key, error)
	// Stage creates and saves a new signing key and its successor, without using them yet. They replace any keys from
	// an earlier call. Settle activates them once the author's log records the key change.
	Stage() (signing, next ledger.Key, err error)
}
