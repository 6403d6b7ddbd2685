package trustpolicy

import (
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/people"
)

// SignerOf classifies author for search results. signer is authorlog.SignerMe, SignerTrusted, SignerNamed or
// SignerStranger. name is the user's name for the author, or "" for a stranger. Both are empty if author is.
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

// TrustedSigners returns this node's author and the authors of all trusted people.
func (ap *Approver) TrustedSigners() []ledger.AuthorID {
	return append([]ledger.AuthorID{ap.deps.Me.ID}, ap.People().Authors()...)
}

// SignedBy returns the names of the trusted people who have validly signed image d for the repository of ref; "me" is
// the user. All output that lists signers uses this method. It never waits for the network.
func (ap *Approver) SignedBy(ctx context.Context, ref string, d digest.Digest) (names []string) {
	trust := ap.People()
	if len(trust.People) == 0 && !ap.deps.IsThirdParty(ref) {
		return nil
	}
	u, ok, err := ap.localUse(ctx, ref, []digest.Digest{d})
	if err != nil {
		ap.log.Debug("cannot tell who signed an image", "ref", ref, "err", err)
	}
	if !ok {
		return nil
	}
	a := ap.knownSigners(ctx, trust, u)
	for _, s := range a.Signers[:a.Got] {
		names = append(names, s.Name)
	}
	return names
}

// knownSigners returns which trusted people have signed image u, whether or not a rule requires it. It uses only the
// signatures already stored on this node.
func (ap *Approver) knownSigners(ctx context.Context, trust *people.Trust, u Use) people.Answer {
	said, _ := ap.cosignSignatures(ctx, trust.People, u, Signatures.CachedSignatures) // best effort
	said = append(said, ap.localSignatures(ctx, trust, people.Rule{}, u)...)
	a := trust.Answer(people.Rule{}, said, ap.deps.Clock.Now())
	if _, _, listed := trust.Owner(string(ap.deps.Me.ID)); listed || u.Outside == "" {
		return a
	}
	own := ap.signaturesBy(people.Person{}, people.Key{Author: ap.deps.Me.ID}, u)
	if slices.ContainsFunc(own, func(s people.Said) bool { return s.Fault == nil }) {
		a.Signers = slices.Insert(a.Signers, 0, people.Signer{Name: authorlog.SelfAuthor, Word: people.Good})
		a.Got++
	}
	return a
}
