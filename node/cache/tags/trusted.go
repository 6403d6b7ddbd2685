package tags

import (
	"context"
	"fmt"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// fallBackToTrusted resolves tag ref from the digests that trusted authors signed when they shared it. If they agree
// on no digest, claims describes what each sharing author signed. Both results are empty unless PullConfig.TrustPeople
// is set.
func (ts *Resolver) fallBackToTrusted(ref upstream.Ref) (agreed *pulled.TagRecord, claims string) {
	if !ts.pullConfig.TrustPeople {
		return nil, ""
	}
	agreed, claims = ts.Trusted(canonicalTag(ref))
	if agreed != nil {
		return agreed, ""
	}
	return nil, claims
}

func (ts *Resolver) hasTrustedRecord(ref upstream.Ref) bool {
	agreed, _ := ts.fallBackToTrusted(ref)
	return agreed != nil
}

// trustedRecord resolves tag from the digests that trusted authors signed when they shared it. The record is nil if
// there are none or they disagree. The string describes what each sharing author signed. It is the default
// TrustedTagLookup.
func (ts *Resolver) trustedRecord(tag string) (*pulled.TagRecord, string) {
	ref, err := upstream.ParseRef(tag)
	if err != nil {
		return nil, ""
	}
	agreed, claims, err := ts.deps.Catalog.Shares.Consensus(ref)
	if err != nil {
		ts.log.Warn("cannot read the shares of a tag", "tag", tag, "err", err)
	}
	if agreed == nil {
		return nil, claims
	}
	root := image.Descriptor{MediaType: agreed.Root.MediaType, Digest: agreed.Root.Digest, Size: agreed.Root.Size}
	return &pulled.TagRecord{Root: root, Checked: agreed.Since, By: agreed.Who}, claims
}

// withSharersHint extends an error about an unavailable registry with the digests that sharers recorded for the tag,
// so that the user can pull by digest.
func (ts *Resolver) withSharersHint(ctx context.Context, ref upstream.Ref, err error) error {
	if ctx.Err() != nil || !outcomeOf(err).isOutage() {
		return err
	}
	agreed, claims := ts.Trusted(canonicalTag(ref))
	switch {
	case claims == "":
		return err
	case agreed == nil:
		return fmt.Errorf("%w; the people you trust do not know what %s is, or disagree; others say that it is %s", err, ref, claims)
	}
	return fmt.Errorf("%w; people you trust say that it is %s", err, claims)
}
