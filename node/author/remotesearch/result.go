package remotesearch

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/peer"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/image"
)

// A Result is a verified release or share that one index node sent.
type Result struct {
	Entry      *ledger.Entry
	Checkpoint []byte  // the signed checkpoint at which Entry is current
	From       peer.ID // "" for a result from this node's excerpts
	OtherTags  int     // the sender's unverified count
	IsBehind   bool    // the log has grown since Checkpoint

	version    version
	maxEntries uint64 // the author's quota on this node
	proof      []byte
	texts      []provenText // possible sources of its texts that are not results themselves
}

// LogSize returns the number of entries at r.Checkpoint.
func (r Result) LogSize() uint64 { return r.version.Size }

// NewestFirst orders the results from one log by their checkpoints.
func NewestFirst(a, b Result) int { return b.version.compare(a.version) }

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
	for _, e := range r.textSources(proven) {
		h.Title, h.Description = cmp.Or(h.Title, e.Release.Title), cmp.Or(h.Description, e.Release.Description)
	}
	return h
}

// textSources returns the releases among proven and r.texts from which r inherits a text, newest first.
func (r Result) textSources(proven []Result) (sources []*ledger.Entry) {
	h := r.Hit()
	var earlier []*ledger.Entry
	for _, p := range proven {
		if r.mayInherit(p.Entry) && (r.IsBehind || !p.IsBehind) {
			earlier = append(earlier, p.Entry)
		}
	}
	for _, text := range r.texts {
		earlier = append(earlier, text.entry)
	}
	slices.SortFunc(earlier, func(a, b *ledger.Entry) int { return cmp.Compare(b.Index, a.Index) })
	for _, e := range earlier {
		title, description := cmp.Or(h.Title, e.Release.Title), cmp.Or(h.Description, e.Release.Description)
		if title != h.Title || description != h.Description {
			h.Title, h.Description, sources = title, description, append(sources, e)
		}
	}
	return sources
}

// mayInherit reports whether e is an earlier release of r's repository. Signatures neither give nor inherit texts.
func (r Result) mayInherit(e *ledger.Entry) bool {
	own, other := r.Entry.Release, e.Release
	return own != nil && other != nil && e.Author == r.Entry.Author && e.Index < r.Entry.Index &&
		other.Repo == own.Repo && !image.IsBesideTag(own.Tag) && !image.IsBesideTag(other.Tag)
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
		maxEntries: c.deps.Quotas.MaxEntries(ctx, proved),
		proof:      w.Proof,
	}
	if r.maxEntries == 0 || !c.wants(proved, r.version) {
		return r, false, nil
	}
	c.observe(e.Author, r.version)
	return r, isUsable(c.deps.Validator.VerdictOnCurrent(ctx, ledger.Claim{Proved: proved, Tagged: true})), nil
}

// isUsable reports whether a release with the verdict v may be shown. Like local results, those that lack only
// witnesses are shown with a warning. [Client.wants] compares the logs.
func isUsable(v ledger.Verdict) bool {
	return !slices.ContainsFunc(v.Reasons, func(why ledger.Reason) bool {
		return !why.OK && why.Rule != ledger.RuleWitnessed && why.Rule != ledger.RuleGrown
	})
}

// wants reports whether the proof p, of version v, counts. It must be newer than the stored log, and not contradict it.
func (c *Client) wants(p *ledger.Proved, v version) bool {
	author := p.Author()
	stored, isStored := storedVersion(c.deps.Ledger, author)
	switch {
	case !stored.before(v), c.deps.Validator.IsFrozen(author), c.deps.Members != nil && !c.deps.Members.IsMember(author):
		return false
	case !isStored:
		return true
	}
	_, err := c.deps.Ledger.Check(p)
	_, isBehind := errors.AsType[*ledger.Behind](err)
	return isBehind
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
