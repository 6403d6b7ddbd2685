package trustpolicy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/people"
	"github.com/dockchains/dockchain/node/image"
)

// ErrOtherImage means that a proof is not about the image that came with it.
var ErrOtherImage = errors.New("this is not the image that was signed")

// VerifyOffline is [Verifier.VerifyImage] without a node: the image's names select the rules, and the proof only
// supplies signatures. It returns ErrOtherImage if the proof does not cover img. An unmet rule is reported in the
// result.
func VerifyOffline(ctx context.Context, img Image, proof []byte, by authorlog.Checking) (authorlog.CheckedSignatures, error) {
	by.Trust = cmp.Or(by.Trust, &people.Trust{})
	signed, err := authorlog.CheckSignatures(proof, by)
	if err != nil {
		return signed, err
	}
	if err := checkSignedContent(ctx, img, digest.Digest(signed.Digest), authorlog.ManifestsIn(proof)); err != nil {
		return signed, err
	}
	var rules []authorlog.NamedRule
	for _, name := range img.Names {
		more, err := rulesForName(by.Trust, name, signed)
		if err != nil {
			return signed, err
		}
		rules = append(rules, more...)
	}
	if len(img.Names) == 0 && signed.Release == nil && !hasTrustedSigner(signed) {
		rules = authorlog.RulesOf(by.Trust, "") // anyone can sign for a repository that the rule for * exempts
	}
	if len(rules) > 0 { // otherwise the rules for the signed repository stand, as in findTrustedRelease
		signed.Rule = authorlog.ApplyRules(by, rules, signed)
	}
	return signed, nil
}

// checkSignedContent returns ErrOtherImage unless img is the image root, or some of its platforms.
func checkSignedContent(ctx context.Context, img Image, root digest.Digest, manifests map[digest.Digest][]byte) error {
	if img.Root == root || slices.Contains(img.Indexes, root) {
		return nil
	}
	isPlatform := false
	configs, err := configsOf(ctx, root, func(_ context.Context, d digest.Digest) ([]byte, error) {
		isPlatform = isPlatform || d == img.Root
		if manifests[d] == nil {
			return nil, image.ErrNotFound
		}
		return manifests[d], nil
	})
	if isPlatform || covers(configs, img.Configs) {
		return nil
	}
	why := fmt.Sprintf("the image is %s, but the proof is about %s", img.Root, root)
	if err != nil {
		why += ", and has no manifests to compare their contents"
	}
	return fmt.Errorf("%w: %s", ErrOtherImage, why)
}

// rulesForName returns the rules that the signed image must meet to be loaded as name. It returns ErrOtherImage if the
// name is an author's, and the proof is not of that release.
func rulesForName(trust *people.Trust, name string, signed authorlog.CheckedSignatures) ([]authorlog.NamedRule, error) {
	repositories := RepositoriesOf(trust, name)
	isSigned := slices.Contains(repositories, signed.Repository)
	if i := slices.IndexFunc(repositories, isAuthors); i >= 0 {
		if repositories[i] == signed.Repository {
			return authorlog.RulesOf(trust, signed.Repository), checkReleasedAs(name, signed.Release)
		}
		if !isSigned || !hasTrustedSigner(signed) { // otherwise it is Docker Hub's image of that name
			return nil, fmt.Errorf("%w: it would load as %s, but the proof is about %s", ErrOtherImage, name, signed.Repository)
		}
	}
	if !hasTrustedSigner(signed) {
		repositories = append(repositories, aliasedRepositories(trust, name)...)
	}
	var all []authorlog.NamedRule
	for _, repository := range repositories {
		all = append(all, authorlog.RulesOf(trust, repository)...)
	}
	// The rule for all images needs only one meaning of a name to be signed.
	return slices.DeleteFunc(all, func(r authorlog.NamedRule) bool {
		return isSigned && r.Repository != signed.Repository && r.Images == "*"
	}), nil
}

// checkReleasedAs returns ErrOtherImage unless release has the tag of name. Otherwise an old release could pass as a
// new one.
func checkReleasedAs(name string, release *authorlog.CheckedProof) error {
	if release == nil {
		return fmt.Errorf("%w: it would load as %s, but the proof has no release", ErrOtherImage, name)
	}
	if _, tag := splitTag(name); tag != "" && !strings.HasSuffix(release.Ref, ":"+tag) {
		return fmt.Errorf("%w: it would load as %s, but the proof is about %s", ErrOtherImage, name, release.Ref)
	}
	return nil
}

func hasTrustedSigner(signed authorlog.CheckedSignatures) bool {
	return slices.ContainsFunc(signed.Signatures, func(s authorlog.CheckedSignature) bool {
		return s.Trusted && s.State == people.Good
	})
}
