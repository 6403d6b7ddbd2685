package trustpolicy

import (
	"context"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/upstream"
)

// withSharers adds the authors who share target, an image of another registry, to the verification result (v, err).
// Sharing an image does not count as signing or releasing it, so it never makes an unknown image pass. same lists the
// digests that identify the copy being verified; signatures on another digest do not count for it.
func (vf *Verifier) withSharers(ctx context.Context, target string, same []digest.Digest, v api.Verified, err error) (api.Verified, error) {
	if err != nil && !api.IsNoRelease(err) {
		return v, err
	}
	name, k, unknown := vf.deps.Catalog.Shares.Lookup(ctx, vf.deps.Approver.People(), target)
	if unknown != nil {
		return v, err
	}
	if v.Shared = k.View(name, vf.deps.Seeder.LinkTo); err == nil {
		return v, nil
	}
	if signed, ok := vf.checkSignatures(ctx, name, k); ok && (same == nil || slices.Contains(same, k.Said[0].Digest)) {
		signed.Shared = v.Shared
		return signed, nil
	}
	return api.Verified{}, fmt.Errorf("%w: %s; %s, which says only what the tag was", api.ErrNotFound, reasonUnknown, countSharers(v.Shared, same))
}

// checkSignatures applies the user's signature rules to the top-ranked digest that k lists for name, an image of
// another registry. The image need not be stored locally. ok is false if no rule matches and no trusted person signed
// it.
func (vf *Verifier) checkSignatures(ctx context.Context, name string, k *authorlog.KnownImage) (v api.Verified, ok bool) {
	ref, err := upstream.ParseRef(name)
	if err != nil || len(k.Said) == 0 {
		return v, false
	}
	d := k.Said[0].Digest
	why, ok, err := vf.deps.Approver.CheckLocal(ctx, ref.Name(), []digest.Digest{d})
	if err != nil || !ok {
		return v, false
	}
	f := finding{}
	f.Ref, f.Digest = name, d.String()
	f.Verdict.Accepted = true
	addReason(&f.Verified, why)
	if f.Opinions, err = vf.deps.Catalog.OpinionsOf(index.Record{Digest: d, Repo: ref.Repository()}, vf.deps.Approver.People()); err != nil {
		vf.log.Warn("cannot read the endorsements of an image", "digest", d, "err", err)
	}
	return f.Verified, true
}

// countSharers returns text that says how many people share an image, and how many of them recorded a digest in same,
// the digests of the copy being verified.
func countSharers(s *api.Shared, same []digest.Digest) string {
	text := fmt.Sprintf("%d people share it", s.People)
	if s.People == 1 {
		text = "one author shares it"
	}
	if len(same) == 0 {
		return text
	}
	meant := 0
	for _, d := range s.Digests {
		if slices.Contains(same, digest.Digest(d.Digest)) {
			meant += d.People
		}
	}
	return fmt.Sprintf("%s, %d of them as it is here", text, meant)
}
