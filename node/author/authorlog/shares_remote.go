package authorlog

import (
	"cmp"
	"context"
	"slices"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/author/people"
)

// Describe is like [Shares.Known] for verified entries from logs that this node does not store. There must be at least
// one entry, and all must share the same name. Each author's latest entry counts, as that of a stranger.
func (shares Shares) Describe(ctx context.Context, trust *people.Trust, entries []*ledger.Entry) (*KnownImage, error) {
	names, err := shares.NamedAuthors()
	if err != nil {
		return nil, err
	}
	namer, first := authorNamer{shares.Catalog, names, trust}, entries[0].Share
	k := namer.describe(countShares(entries))
	k.LooksLike, err = shares.lookalike(ctx, namer, first.Registry+"/"+first.Repo)
	return k, err
}

// countShares groups the latest entry of each author by digest, in the order of [index.Known].
func countShares(entries []*ledger.Entry) *index.Known {
	entries = slices.SortedFunc(slices.Values(entries), func(a, b *ledger.Entry) int {
		return cmp.Or(cmp.Compare(a.Author, b.Author), cmp.Compare(b.Index, a.Index))
	})
	entries = slices.CompactFunc(entries, func(a, b *ledger.Entry) bool { return a.Author == b.Author })
	slices.SortStableFunc(entries, func(a, b *ledger.Entry) int { return a.Share.Created.Compare(b.Share.Created) })
	var said []index.Said
	for _, e := range entries {
		s := e.Share
		i := slices.IndexFunc(said, func(other index.Said) bool { return other.Digest == s.Root().Digest })
		if i < 0 {
			i = len(said)
			said = append(said, index.Said{Claim: index.Claim{
				Digest:    s.Root().Digest,
				Infohash:  s.Infohash,
				Size:      s.Size,
				Platforms: s.Platforms,
				Since:     s.Created.UTC(),
			}})
		}
		said[i].People++
		said[i].Last = s.Created.UTC()
	}
	slices.SortStableFunc(said, func(a, b index.Said) int { return b.People - a.People })
	shown := min(len(said), MaxSharedDigests)
	return &index.Known{People: len(entries), Said: said[:shown], More: len(said) - shown}
}
