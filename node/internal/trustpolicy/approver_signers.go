package trustpolicy

import (
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// SignerOf tells what an author is to this node's user, and what she calls them, as [authorlog.Found] has it.
func (ap *Approver) SignerOf(author ledger.AuthorID) (signer, name string) {
	if author == "" {
		return "", ""
	}
	if author == ap.deps.Me.ID {
		return authorlog.SignerMe, "me"
	}
	if person, key, ok := ap.People().Owner(string(author)); ok && key.Author == author {
		return authorlog.SignerTrusted, person
	}
	if ap.deps.Catalog.IsNamed(author) {
		return authorlog.SignerNamed, ap.deps.Catalog.NameOf(author)
	}
	return authorlog.SignerStranger, ""
}

// TrustedSigners are this node's own author and those of the people whom its user trusts.
func (ap *Approver) TrustedSigners() []ledger.AuthorID {
	return append([]ledger.AuthorID{ap.deps.Me.ID}, ap.People().Authors()...)
}
