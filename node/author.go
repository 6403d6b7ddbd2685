package node

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

var (
	// ErrProposed means that the first log entry of a multisig author still needs the signatures of other key holders.
	ErrProposed = authorkeys.ErrProposed
	// ErrBadKey means that a file holds no key, or the wrong kind of key.
	ErrBadKey = ledger.ErrBadKey
)

type (
	// SignedProposal describes a proposed log entry and its signatures so far.
	SignedProposal = authorkeys.SignedProposal
	// MadeHolder describes the new keys of one key holder of a multisig author.
	MadeHolder = authorkeys.MadeHolder
)

// HasAuthor reports whether the data directory has an author. Opening the directory creates one.
func (c Config) HasAuthor() bool { return c.authorDir().HasAuthor() }

// IsProposed reports whether the data directory has a new multisig author whose first log entry still needs the
// signatures of other key holders.
func (c Config) IsProposed() bool { return c.authorDir().IsProposed() }

// ProposeAuthor starts creating an author whose log entries need threshold signatures from several key holders. It
// creates this node's keys in a data directory that has no author yet, and returns the log's first entry for the
// others to sign. Each element of lines is another holder's public keys, encoded by [ledger.Holder]. The directory
// cannot be opened until [Config.BeginAuthor] gets the signed entry.
func (c Config) ProposeAuthor(ctx context.Context, threshold int, lines []string) (string, error) {
	return c.authorDir().Propose(ctx, authorkeys.Multisig{
		Holders:   lines,
		Threshold: threshold,
		WorkBits:  c.workBits(),
		Network:   func() (string, error) { return datadir.Network(c.Home, c.Network) },
	})
}

// BeginAuthor finishes creating a multisig author. proposal is the first log entry, from [Config.ProposeAuthor],
// signed by enough key holders. The log starts when the data directory is next opened.
func (c Config) BeginAuthor(proposal string) (ledger.AuthorID, error) {
	return c.authorDir().Begin(proposal)
}

// LoadProposal reads a draft log entry, which several key holders must sign, from the named file. It returns the
// draft's canonical encoding.
func LoadProposal(name string) (string, error) { return authorkeys.LoadProposal(name) }

// SignProposal signs the draft log entry in the named file with the keys in keyFiles, and writes it back. Without
// keys, it only describes the draft.
func SignProposal(name string, keyFiles []string) (SignedProposal, error) {
	return authorkeys.SignProposal(name, keyFiles)
}

// LoadHolder reads and validates the public keys of one signer of a multisig author, from a NAME.pub file that
// [MakeHolder] wrote.
func LoadHolder(name string) (string, error) { return authorkeys.LoadHolder(name) }

// MakeHolder creates the key files for one of several people who sign for an author together. NAME.key is the signing
// key, NAME.next.key replaces it at the next key rotation, and NAME.pub is for the other signers. If after is not
// empty, it names earlier key files, and the signing key is copied from AFTER.next.key.
func MakeHolder(name, after string) (MadeHolder, error) { return authorkeys.MakeHolder(name, after) }
