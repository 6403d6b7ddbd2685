package retention

import (
	"slices"
	"strings"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// detachedReferrers returns the wanted signatures and SBOMs whose subject is not among the author's releases. cosign
// creates these when COSIGN_REPOSITORY makes it store the signatures of another registry's images here.
//
// Their subject could also be an image that was never published. So they are wanted only if a rule asks for them
// explicitly: see followRule.keepsAllReferrers.
func (f wantedFacts) detachedReferrers(tags []tagHistory) (wanted []wantedImage) {
	isReleased := map[string]bool{}
	for _, r := range f.releases {
		isReleased[image.ReferrersTag(r.digest)] = true
	}
	for _, h := range tags {
		subject, _, _ := strings.Cut(h[0].tag, ".")
		i := slices.IndexFunc(f.rules, func(rule followRule) bool { return rule.keepsAllReferrers(h[0].repo) })
		if i < 0 || isReleased[subject] || !image.IsBesideTag(h[0].tag) {
			continue
		}
		missing, here := f.imagesOf(h, nil)
		for _, r := range slices.Concat(missing, here) {
			wanted = append(wanted, wantedImage{release: r, rule: f.rules[i], isReferrer: true})
		}
	}
	return wanted
}

// FollowsRepository reports whether a follow rule could keep an image in one of author's repositories.
func (pn *Pinner) FollowsRepository(author ledger.AuthorID, repo string) (bool, error) {
	reasons, err := pn.reasonsByAuthor()
	return slices.ContainsFunc(reasons[author].rules, func(rule followRule) bool {
		_, ok := rule.tagIn(repo)
		return ok
	}), err
}
