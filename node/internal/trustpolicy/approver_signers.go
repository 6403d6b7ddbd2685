package trustpolicy

import (
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/internal/authorlog"
)

// SignerOf tells what an author is to this node's user, and what she calls them, as [authorlog.Found] has it.
func (approver *Approver) SignerOf(author ledger.AuthorID) (signer, name string) {
	if author == "" {
		return "", ""
	}
	if author == approver.deps.Me.ID {
		return authorlog.SignerMe, "me"
	}
	if person, key, ok := approver.People().Owner(string(author)); ok && key.Author == author {
		return authorlog.SignerTrusted, person
	}
	if approver.deps.Catalog.IsNamed(author) {
		return authorlog.SignerNamed, approver.deps.Catalog.NameOf(author)
	}
	return authorlog.SignerStranger, ""
}

// TrustedSigners are this node's own author and those of the people whom its user trusts.
func (approver *Approver) TrustedSigners() []ledger.AuthorID {
	return append([]ledger.AuthorID{approver.deps.Me.ID}, approver.People().Authors()...)
}
