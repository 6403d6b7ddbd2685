package remotesearch

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/author/authorlog"
)

// A Result is a verified release or share that one index node sent.
type Result struct {
	Entry      *ledger.Entry
	Checkpoint []byte // the signed checkpoint at which Entry is current
	From       peer.ID
	OtherTags  int // the sender's unverified count
	version    version
}

// maxOtherTags caps the claimed number of tags, so that it fits an int everywhere.
const maxOtherTags = 1 << 20

// Hit returns r as the local index would list it.
func (r Result) Hit() index.Hit {
	if s := r.Entry.Share; s != nil {
		return index.Hit{Record: index.Record{Repo: s.Registry + "/" + s.Repo, Tag: s.Tag}, OtherTags: r.OtherTags}
	}
	return index.Hit{Record: index.RecordOf(r.Entry), OtherTags: r.OtherTags}
}

// DescribedHit is Hit with the title and description that r inherits from the earlier releases among proven. The author
// signed these texts for this repository, but an index node can withhold newer ones.
func (r Result) DescribedHit(proven []Result) index.Hit {
	h := r.Hit()
	if r.Entry.Release == nil || image.IsBesideTag(h.Tag) {
		return h
	}
	var sources []*ledger.Entry
	for _, p := range proven {
		e := p.Entry
		if e.Author == h.Author && e.Index < h.Index && e.Release != nil && e.Release.Repo == h.Repo &&
			!image.IsBesideTag(e.Release.Tag) {
			sources = append(sources, e)
		}
	}
	slices.SortFunc(sources, func(a, b *ledger.Entry) int { return cmp.Compare(b.Index, a.Index) })
	for _, e := range sources {
		h.Title, h.Description = cmp.Or(h.Title, e.Release.Title), cmp.Or(h.Description, e.Release.Description)
	}
	return h
}

// verify checks one result. An error means that the sender lied. ok is false if the result is unusable for a reason
// that the sender cannot know, such as a block.
func (c *Client) verify(ctx context.Context, w wireResult, from peer.ID) (_ Result, ok bool, _ error) {
	proof, err := ledger.DecodeCurrent(w.Proof)
	if err != nil {
		return Result{}, false, err
	}
	e, proved, checkpoint, err := proof.Verify()
	if err != nil {
		return Result{}, false, err
	}
	if checkpoint.Origin != ledger.Origin(c.deps.Ledger.Network(), e.Author) {
		return Result{}, false, ledger.ErrWrongNetwork
	}
	if !c.wants(e.Author) || !c.deps.Quotas.IsEligible(ctx, proved) {
		return Result{}, false, nil
	}
	others := min(uint64(w.OtherTags), maxOtherTags)
	if e.Release != nil {
		others = min(others, checkpoint.Size-2) // each tag takes an entry
	}
	r := Result{
		Entry:      e,
		Checkpoint: proved.Checkpoint,
		From:       from,
		OtherTags:  int(others),
		version:    provenVersion(e, proved, checkpoint),
	}
	c.newest.observe(e.Author, r.version)
	// Like local results, those that lack only witnesses are shown with a warning.
	v := c.deps.Validator.Verdict(ctx, ledger.Claim{Proved: proved, Tagged: true})
	return r, v.Accepted || authorlog.LacksWitnesses(v), nil
}

// wants reports whether index nodes' results from author's log count. For a stored log, only the local index does.
func (c *Client) wants(author ledger.AuthorID) bool {
	if _, stored := storedVersion(c.deps.Ledger, author); stored || c.deps.Validator.IsFrozen(author) {
		return false
	}
	return c.deps.Members == nil || c.deps.Members.IsMember(author)
}

// shareMatches reports whether s passes the filters of q that its name does not decide. No share matches an author
// filter: the index applies it only to trusted sharers, so answers would reveal whom an index node trusts.
func shareMatches(q index.Query, s *ledger.Share) bool {
	isPlatform := func(p string) bool { return p == q.Platform || strings.HasPrefix(p, q.Platform+"/") }
	return q.Author == "" &&
		(q.Digest == "" || q.Digest == s.Root().Digest.String()) &&
		(q.Infohash == "" || q.Infohash == s.Infohash) &&
		(q.Platform == "" || slices.ContainsFunc(s.Platforms, isPlatform))
}
