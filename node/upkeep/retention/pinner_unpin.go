package retention

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Unpin removes the name target from all pins, and stops following the repository or tag target. A digest without a
// repository removes a pin with all its names. The image stays until it is evicted.
func (pn *Pinner) Unpin(ctx context.Context, target string) error {
	defer pn.deps.PinState.Pins.wake()
	err := pn.unpin(ctx, target)
	if byID, ok := pn.withLastAuthor(target); ok && err != nil {
		return pn.unpin(ctx, byID)
	}
	return err
}

// withLastAuthor replaces the domain in target with the id of its author, if the domain's proof has gone.
func (pn *Pinner) withLastAuthor(target string) (_ string, ok bool) {
	domain, rest, _ := strings.Cut(pn.deps.Catalog.Normalize(target), "/")
	if _, err := pn.deps.Catalog.ResolveAuthor(domain); err == nil || pn.deps.Domains == nil {
		return "", false
	}
	author := pn.deps.Domains.LastAuthorOf(domain)
	return string(author) + "/" + rest, author != ""
}

func (pn *Pinner) unpin(ctx context.Context, target string) error {
	followed := pn.followedKeys(target)
	for _, key := range followed {
		if err := pn.unfollow(key); err != nil {
			return err
		}
		if err := pn.dropFollowPins(key, ""); err != nil {
			return err
		}
	}
	s, parseErr := pn.parseSelector(target)
	found, err := pn.dropSelected(s.named)
	if err != nil || found || len(followed) > 0 {
		return err
	}
	if parseErr != nil {
		return parseErr
	}
	found, err = pn.dropSelected(s.described)
	if err != nil || found {
		return err
	}
	wanted, err := pn.updateWanted(ctx)
	if err != nil {
		return err
	}
	for _, w := range wanted {
		rec := pinRecord{Digest: w.digest, Infohash: w.infohash.String(), Author: w.author, Name: w.name()}
		if w.rule.isPattern() && s.describes(rec) {
			return fmt.Errorf("%w: %s has no pin of its own; it is kept because you follow %s",
				api.ErrNotFound, target, followName(pn.deps.Catalog, w.rule.key))
		}
	}
	return fmt.Errorf("%w: %s is not pinned", api.ErrNotFound, target)
}

// dropSelected removes from each pin the names that choose returns, and reports whether there were any.
func (pn *Pinner) dropSelected(choose func(pinRecord) pinNames) (found bool, _ error) {
	for _, rec := range pn.deps.PinState.Pins.List() {
		names := choose(rec)
		if len(names) == 0 {
			continue
		}
		if err := pn.dropNames(rec.Digest, names...); err != nil {
			return found, err
		}
		found = true
	}
	return found, nil
}

// A pinSelector is the parsed target of an unpin.
type pinSelector struct {
	names     func(text string) bool // whether the target is a spelling of the pinName with this text
	admits    func(pinRecord) bool   // whether the pin's image fits the target's digest or link, if it has one
	describes func(pinRecord) bool   // whether the target stands for the pin's image, under whatever name it was pinned
	hasTag    bool
}

// named returns the explicit names of rec that the target spells.
func (s pinSelector) named(rec pinRecord) pinNames {
	return slices.DeleteFunc(rec.names.explicit(), func(n pinName) bool { return !s.admits(rec) || !s.names(n.text) })
}

// described returns the names of rec that end if no pin has the target as a name. A digest or link then ends the whole
// pin. A tag ends a pin that is merely listed under it, but never the pin of another tag.
func (s pinSelector) described(rec pinRecord) pinNames {
	switch {
	case !s.describes(rec):
		return nil
	case !s.hasTag:
		return rec.names
	case slices.ContainsFunc(rec.names.explicit().texts(), isTagName):
		return nil
	}
	return rec.names.foremost()
}

// parseSelector parses a digest, link, name or pattern. The result is usable even with an error: a pin may be from
// before an author claimed its registry's domain, and that claim may have lapsed since.
func (pn *Pinner) parseSelector(target string) (pinSelector, error) {
	s := pinSelector{
		names:     func(string) bool { return false },
		admits:    func(pinRecord) bool { return true },
		describes: func(pinRecord) bool { return false },
	}
	if isPattern(target) {
		_, err := pn.parsePattern(target)
		return s, err
	}
	if d, ok := image.MeantDigest(target); ok {
		s.describes = func(p pinRecord) bool { return p.Digest == d }
		return s, nil
	}
	target = pn.NormalizeName(target)
	ref, err := upstream.ParseRef(target)
	if err == nil {
		s = pn.registrySelector(target, ref)
	}
	if !pn.deps.Puller.IsThirdParty(target) {
		return pn.releaseSelector(target, s)
	}
	if err != nil {
		return s, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	return s, nil
}

// registrySelector returns the selector for target, a name in another registry that parses as ref.
func (pn *Pinner) registrySelector(target string, ref upstream.Ref) pinSelector {
	beforeDigest, _, _ := strings.Cut(target, "@")
	tagged, _ := upstream.ParseRef(beforeDigest) // ref has no tag if it has a digest
	hasTag := ref.Digest == "" || tagged.Tag != ""
	last, isCached := pn.deps.Puller.CachedTag(ref)
	name, tag := canonicalName(ref), canonicalName(tagged)
	return pinSelector{
		names: func(text string) bool {
			if byTag, byDigest, isLabel := splitLabel(text); isLabel {
				return byDigest == name || byTag == name
			}
			return text == name || (hasTag && text == tag)
		},
		admits: func(p pinRecord) bool { return ref.Digest == "" || p.Digest == ref.Digest },
		describes: func(p pinRecord) bool {
			isTagsImage := isCached && p.Digest == last.Root.Digest && p.Follows == ""
			return p.Digest == ref.Digest || isTagsImage || p.shownName().text == name
		},
		hasTag: hasTag,
	}
}

// releaseSelector returns the selector for target, a link or a name of an author's release. earlier is the selector for
// the same text as a name in another registry. Its pins come first, and alone unless the release is listed as target too.
func (pn *Pinner) releaseSelector(target string, earlier pinSelector) (pinSelector, error) {
	t, err := pn.deps.Catalog.ParseTarget(target)
	if err != nil {
		return earlier, err
	}
	if moved, err := pn.deps.Catalog.FollowMoves(t); err == nil { // unpinning must work without the author's log
		t = moved
	}
	hasEarlier := slices.ContainsFunc(pn.deps.PinState.Pins.List(), func(p pinRecord) bool { return len(earlier.named(p)) > 0 })
	if hasEarlier && !strings.HasPrefix(target, pn.deps.Catalog.NameOf(t.Author)+"/") {
		return earlier, nil
	}
	s := pinSelector{hasTag: t.Ref.Tag != ""}
	if t.Magnet != nil {
		linked := pinRecord{Author: t.Author, Name: t.Magnet.Name}.shownName()
		s.names = func(text string) bool { return text == linked.text }
		s.admits = func(p pinRecord) bool { return p.Infohash == t.Infohash() }
		s.describes = s.admits
		return s, nil
	}
	_, isBare := image.BareDigest(target)
	isInRepo := func(text string) bool {
		ref, ok := parseReleaseName(text)
		return ok && t.AcceptsAuthor(ledger.AuthorID(ref.Author)) && ref.Repo == t.Ref.Repo
	}
	isTarget := func(text string) bool {
		author, _, _ := strings.Cut(text, "/")
		byTag := releaseName(ledger.AuthorID(author), image.Ref{Repo: t.Ref.Repo, Tag: t.Ref.Tag})
		name := releaseName(ledger.AuthorID(author), t.Ref)
		if labelTag, labelDigest, isLabel := splitLabel(text); isLabel {
			return isInRepo(text) && (labelDigest == name || labelTag == name)
		}
		return isInRepo(text) && (text == name || text == byTag)
	}
	s.names = func(text string) bool { return earlier.names(text) || (!isBare && isTarget(text)) }
	s.admits = func(p pinRecord) bool { return t.Ref.Digest == "" || p.Digest == t.Ref.Digest }
	s.describes = func(p pinRecord) bool {
		if t.Ref.Digest == "" {
			return isTarget(p.shownName().text)
		}
		return s.admits(p) && (isBare || slices.ContainsFunc(p.names.with(p.shownName()).texts(), isInRepo))
	}
	return s, nil
}
