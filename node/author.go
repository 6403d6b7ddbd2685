package node

import (
	"context"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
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
