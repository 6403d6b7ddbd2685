package trustpolicy

import (
	"context"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/image"
)

// CheckLocal applies the user's signature rules to an already downloaded image in the repository name, AUTHOR/REPO or
// HOST/REPO. All digests identify the same image, so a signature on any of them counts. reason.OK says whether the
// image is allowed. ok is false if no rule applies and no trusted person signed the image.
func (ap *Approver) CheckLocal(ctx context.Context, name string, digests []digest.Digest) (reason ledger.Reason, ok bool, err error) {
	u, ok, err := ap.localUse(ctx, name, digests)
	if err != nil || !ok {
		return reason, false, err
	}
	reason, ok = ap.Evaluate(ctx, u)
	if ctx.Err() != nil {
		return reason, false, context.Cause(ctx)
	}
	return reason, ok, nil
}

// UnmetRules describes how the stored signatures of image d, called ref, fall short of the user's rules. It returns ""
// if they do not, and for attachments, which need none. It uses no network, so a pull may still find more signatures.
func (ap *Approver) UnmetRules(ctx context.Context, ref string, d digest.Digest) (string, error) {
	u, ok, err := ap.localUse(ctx, ref, []digest.Digest{d})
	if err != nil || !ok || !ap.hasRuleFor(u) {
		return "", err
	}
	if _, _, isAttached := ap.attachment(u, image.Descriptor{Digest: d}, tagOf(ref)); isAttached {
		return "", nil
	}
	reason, _ := ap.evaluate(ctx, u, func(trust *people.Trust, _ int, r people.Rule) people.Answer {
		return ap.storedAnswer(ctx, trust, r, u)
	})
	if reason.OK {
		return "", nil
	}
	return reason.Text, nil
}

// storedAnswer checks the signatures on this node against r. It never claims that somebody did not sign.
func (ap *Approver) storedAnswer(ctx context.Context, trust *people.Trust, r people.Rule, u Use) people.Answer {
	said, _ := ap.cosignSignatures(ctx, trust.PeopleOf(r), u, Signatures.CachedSignatures) // best effort
	a := trust.Answer(r, append(ap.localSignatures(ctx, trust, r, u), said...), ap.deps.Clock.Now())
	for i, s := range a.Signers {
		if s.Word == people.Missing && s.Why == "" {
			a.Signers[i].Why = "this node has no signature by " + s.Name
		}
	}
	return a
}

// localUse describes the image with the given name and digests. ok is false for the user's own images.
func (ap *Approver) localUse(ctx context.Context, name string, digests []digest.Digest) (u Use, ok bool, err error) {
	u, own, err := ap.repositories(name)
	if err != nil || own || len(digests) == 0 {
		return u, false, err
	}
	u.Digest, u.Inside = digests[0], slices.Clone(digests[1:])
	for _, d := range digests {
		for _, in := range ap.indexesWith(u, d) {
			if !slices.Contains(u.digests(), in) {
				u.Inside = append(u.Inside, in)
			}
		}
	}
	if err := ap.resolvePublisher(ctx, &u); err != nil {
		return u, false, err
	}
	return u, true, nil
}

// Trusts reports whether author belongs to the user or to a trusted person.
func (ap *Approver) Trusts(author ledger.AuthorID) bool {
	trust, _, _ := ap.file.read()
	if trust == nil || author == ap.deps.Me.ID {
		return author == ap.deps.Me.ID
	}
	_, _, ok := trust.Owner(string(author))
	return ok
}

// AuthorSuffices reports whether the user's rules for repository name are met by author's signature alone. That
// matters for using a partly downloaded image: other people sign only its digest, which cannot be checked until the
// download is complete.
func (ap *Approver) AuthorSuffices(name string, author ledger.AuthorID) bool {
	u, own, err := ap.repositories(name)
	trust, _, _ := ap.file.read()
	if err != nil || trust == nil || own {
		return own
	}
	var said []people.Said
	if _, key, ok := trust.Owner(string(author)); ok {
		said = []people.Said{{Key: key.ID()}}
	}
	return !slices.ContainsFunc(matchingRules(trust, u), func(r people.Rule) bool { return !trust.Answer(r, said, ap.deps.Clock.Now()).Enough() })
}
