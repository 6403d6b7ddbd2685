// Package identity holds this node's own author: its id, its signing keys, and whether it may sign.
package identity

import "github.com/dockchains/dockchain/ledger"

// Author is the author that this node signs as. Users know it as "me".
type Author struct {
	ID    ledger.AuthorID
	Key   ledger.Key // guarded by authorlog.Signer.AppendMu
	Files AuthorFiles
	// Again is set if the local log was lost and recreated from the first keys. Later entries must come from peers.
	Again bool
	// Given is set if peers may have the log from its first entry on, because the data was backed up.
	Given bool
	// Restored is non-nil if the keys come from a backup. They may not sign until it is settled.
	Restored *Restored
}

// AuthorFiles keeps the keys of this node's author. Each key is on the disk
// before anything is signed that names it, so that a crash at any point leaves
// what Settle needs.
type AuthorFiles interface {
	// Next is the key that the last key event committed to.
	Next() (ledger.Key, error)
	// Upcoming is the key after that; the same one until Settle puts it in the
	// place of Next.
	Upcoming() (ledger.Key, error)
	// Settle makes the files those of the keys that speak for the author, and
	// gives the one that signs.
	Settle(ledger.KeyState) (ledger.Key, error)
}

// A KeyStager is an AuthorFiles that can replace both keys at once.
type KeyStager interface {
	// Stage saves two new keys, in place of any that were staged before. Settle installs them once the log names them.
	Stage() (signing, next ledger.Key, err error)
}
