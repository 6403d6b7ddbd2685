package config

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/internal/sentinel"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/quota"
	"github.com/dockchains/dockchain/node/author/authorkeys"
	"github.com/dockchains/dockchain/node/author/keeper"
	"github.com/dockchains/dockchain/node/release/gateway"
	"github.com/dockchains/dockchain/node/upkeep/datadir"
)

// HasAuthor reports whether the data directory has an author. Opening the directory creates one.
func (c Config) HasAuthor() bool { return c.AuthorDir().HasAuthor() }

// IsProposed reports whether the data directory has a new multisig author whose first log entry still needs the
// signatures of other key holders.
func (c Config) IsProposed() bool { return c.AuthorDir().IsProposed() }

// ProposeAuthor starts creating an author whose log entries need threshold signatures from several key holders. It
// creates this node's keys in a data directory that has no author yet, and returns the log's first entry for the
// others to sign. Each element of lines is another holder's public keys, encoded by [ledger.Holder]. The directory
// cannot be opened until [Config.BeginAuthor] gets the signed entry.
func (c Config) ProposeAuthor(ctx context.Context, threshold int, lines []string) (string, error) {
	return c.AuthorDir().Propose(ctx, authorkeys.Multisig{
		Holders:   lines,
		Threshold: threshold,
		WorkBits:  c.AuthorWorkBits(),
		Network:   func() (string, error) { return datadir.Network(c.Home, c.Network) },
	})
}

// BeginAuthor finishes creating a multisig author. proposal is the first log entry, from [Config.ProposeAuthor],
// signed by enough key holders. The log starts when the data directory is next opened.
func (c Config) BeginAuthor(proposal string) (ledger.AuthorID, error) {
	return c.AuthorDir().Begin(proposal)
}

// defaultWorkBits is the default proof-of-work difficulty for a new author. Each bit doubles the work, so this is four
// times the minimum work that other nodes require.
const defaultWorkBits = quota.DefaultWorkBits + 2

// AuthorWorkBits returns the difficulty of a new author's proof of work.
func (c Config) AuthorWorkBits() int {
	if c.WorkBits == 0 {
		return defaultWorkBits
	}
	return max(c.WorkBits, 0)
}

// AcceptsCIKey reports whether c.Home is new, or belongs to an earlier job of the author of c.CIKey.
func (c Config) AcceptsCIKey() bool {
	k, err := keeper.ParseCIKey(c.CIKey)
	return err == nil && c.AuthorDir().Accepts(k)
}

// UsesCIKey reports whether c.Home belongs to a node that signs with a key for CI, and so has no keys of its own.
func (c Config) UsesCIKey() bool { return c.AuthorDir().UsesCIKey() }

// Gateway returns the patterns of PublishPushes.
func (c Config) Gateway() gateway.Patterns {
	patterns, _ := gateway.Parse(c.PublishPushes) // Validate has checked them
	return patterns
}

// CheckGatewayAudience returns an error unless the user has chosen who gets a gateway's releases. A service that has
// lost its key for CI would otherwise create an author in the public network, and publish a private pipeline there.
func (c Config) CheckGatewayAudience() error {
	if len(c.PublishPushes) == 0 || c.CIKey != "" {
		return nil
	}
	if c.AuthorDir().LacksSigningKey() {
		return fmt.Errorf("%w: this data directory has no signing key; give the node its key for CI in DOCKCHAIN_CI_KEY", sentinel.ErrGateway)
	}
	if c.Network != "" {
		return nil
	}
	return fmt.Errorf("%w: nothing says who gets the images; give the node its key for CI in DOCKCHAIN_CI_KEY, or, "+
		"to sign as the node's own author, name its network with the setting network", sentinel.ErrGateway)
}
