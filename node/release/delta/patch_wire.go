package delta

import (
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/patchcache"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

const (
	// PatchOp asks a holder for an offer of patches. The package comment has an example.
	PatchOp = "patch"
	// MaxPatchMessage limits its request and its response, and those on a stream, in bytes.
	MaxPatchMessage = 4 << 10

	// maxPatchBases limits the bases that an asker names.
	maxPatchBases = 8
	// maxPatchCost limits the numbers of an offer, so that sums and durations cannot overflow.
	maxPatchCost = 1 << 46
)

// A scope is the repository to which the layers of a patch belong.
type scope struct {
	// Author is empty between the members of a site, where Repo is the HOST/REPO of a registry.
	Author ledger.AuthorID `json:"author,omitempty"`
	Repo   string          `json:"repo"`
}

// A patchQuery is the request of [PatchOp] and of askMake.
type patchQuery struct {
	scope
	Format string          `json:"format"`
	Target digest.Digest   `json:"target"`
	Bases  []digest.Digest `json:"bases"` // the likeliest first
}

// A patchOffer is the response to a patchQuery. It is the same for a base that is unknown as for one that is forbidden.
type patchOffer struct {
	Chain []patchcache.Step `json:"chain,omitempty"`
	// The holder can make a patch from Base in about Wait milliseconds.
	Base digest.Digest `json:"base,omitempty"`
	Wait int64         `json:"wait,omitempty"`
	// Unrelated has the bases that it has found to have little of the target.
	Unrelated []digest.Digest `json:"unrelated,omitempty"`
}

// A patchRange is the request of askPatch. The bytes behind the patch are zeros, which measure the link. Without Hash, all are.
type patchRange struct {
	scope
	patchcache.Pair
	Hash   digest.Digest `json:"hash,omitempty"`
	Offset int64         `json:"offset"`
	Length int64         `json:"length"`
}

func (s scope) isValid() bool {
	_, err := ledger.ParseAuthorID(string(s.Author))
	return s.Author == "" || err == nil
}

func decodePatchQuery(b []byte) (q patchQuery, _ error) {
	if err := peers.DecodeStrict(b, &q); err != nil {
		return q, err
	}
	isInvalid := func(base digest.Digest) bool { return !patchcache.Pair{Base: base, Target: q.Target}.IsValid() }
	if !q.isValid() || len(q.Bases) == 0 || len(q.Bases) > maxPatchBases || slices.ContainsFunc(q.Bases, isInvalid) {
		return q, fmt.Errorf("%w: invalid request for a patch", api.ErrMalformed)
	}
	return q, nil
}

func decodePatchRange(b []byte) (q patchRange, _ error) {
	if err := peers.DecodeStrict(b, &q); err != nil {
		return q, err
	}
	if !q.isValid() || !q.IsValid() || !isWithin(q.Offset, patchcache.MaxPatch) || !isWithin(q.Length, patchcache.MaxPatch) {
		return q, fmt.Errorf("%w: invalid range of a patch", api.ErrMalformed)
	}
	return q, nil
}

// decodePatchOffer decodes the response to q, for a target of that size.
func decodePatchOffer(b []byte, q patchQuery, size int64) (o patchOffer, _ error) {
	if err := peers.DecodeStrict(b, &o); err != nil {
		return patchOffer{}, err
	}
	isValid := len(o.Chain) <= patchcache.MaxChain && isWithin(o.Wait, 1<<32) && (o.Base == "" || slices.Contains(q.Bases, o.Base))
	for i, s := range o.Chain {
		follows := slices.Contains(q.Bases, s.Base)
		if i > 0 {
			follows = s.Base == o.Chain[i-1].Target
		}
		ends := i < len(o.Chain)-1 || (s.Target == q.Target && s.TargetSize == size)
		fits := s.Size > 0 && s.Size <= patchcache.MaxPatch && isWithin(s.TargetSize, maxSizeRatio*size) &&
			isWithin(s.Work, maxPatchCost) && isWithin(s.Scratch, maxPatchCost)
		isValid = isValid && follows && ends && fits && s.IsValid() && image.CheckDigest(s.Hash) == nil
	}
	if !isValid {
		return patchOffer{}, fmt.Errorf("%w: invalid offer of patches", api.ErrMalformed)
	}
	return o, nil
}

func isWithin(n, limit int64) bool { return n >= 0 && n <= limit }
