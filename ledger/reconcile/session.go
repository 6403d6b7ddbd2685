package reconcile

import (
	"cmp"
	"crypto/rand"
	"fmt"
	"math"
	"math/bits"
	"slices"
)

const (
	// DefaultMaxRounds is the default limit on a session's round trips. It suffices for about 3,500,000 new heads.
	DefaultMaxRounds = 256

	// listThreshold is the most log heads in an author ID range for which a request sends one hash per head. Larger
	// ranges get one hash per subrange, which is cheaper above about this size.
	listThreshold = 8
	// splitsBeforeWidening limits the round trips that author IDs crafted to share a long prefix can cause. Normally
	// an ID range is split until it has at most listThreshold log heads, which are then compared one by one. After
	// this many splits, that threshold doubles with each further split, so such IDs cost extra bytes instead of
	// rounds.
	splitsBeforeWidening = 12
	// maxTags is the number of per-head hashes (tags) that fit into one reconciliation request, along with the header
	// of their ID range.
	maxTags = 13_000
	// maxPendingRanges limits the author ID ranges that a session still has to compare with the peer. Each takes 16
	// bytes.
	maxPendingRanges = 1 << 18
)

// Session is the initiator's side of a reconciliation. It finds the peer's heads that differ from a local Index. A
// Session is not safe for concurrent use, but the index may be updated while it runs.
//
// A dishonest peer can only invent or hide heads. Frame sizes, memory and rounds are bounded, and every response must
// make progress.
type Session struct {
	// MaxRounds limits the number of responses; 0 means DefaultMaxRounds. Set it before calling First.
	MaxRounds int

	index     *Index
	salt      salt
	rounds    int
	sparse    bool // in the last round most ID ranges matched the peer's, so split into 4 parts, not 16
	pending   []pendingRange
	requested []group // what the last request sent; requested[i] summarizes pending[i]
	err       error
}

// pendingRange is a range of author IDs in which this node's log heads may still differ from the peer's.
type pendingRange struct {
	span
	splits uint8
}

// New returns a session that compares index with a peer's heads.
func New(index *Index) *Session {
	var s salt
	rand.Read(s[:])
	return newSession(index, s)
}

func newSession(index *Index, s salt) *Session {
	return &Session{index: index, salt: s, pending: []pendingRange{{}}}
}

// First returns the session's first request.
func (s *Session) First() []byte { return s.buildRequest() }

// Next processes the response to the last request. It returns the next request, unless done is set, and the peer's
// heads that are missing from the index or differ from it. Each author is returned at most once per session. An error
// ends the session.
func (s *Session) Next(answer []byte) (request []byte, theirs []Head, done bool, err error) {
	if s.err == nil {
		theirs, s.err = s.applyResponse(answer)
	}
	if s.err != nil {
		return nil, nil, false, s.err
	}
	if len(s.pending) == 0 {
		s.err = fmt.Errorf("%w: nothing was asked", ErrBadAnswer)
		return nil, theirs, true, nil
	}
	if s.rounds >= cmp.Or(s.MaxRounds, DefaultMaxRounds) {
		s.err = fmt.Errorf("%w: %d rounds", ErrTooMuch, s.rounds)
		return nil, theirs, false, s.err
	}
	return s.buildRequest(), theirs, false, nil
}

// buildRequest encodes the next request to the peer. It covers as many of the author ID ranges that remain to be
// compared as fit.
func (s *Session) buildRequest() []byte {
	e := newEncoder(s.salt)
	s.requested = s.requested[:0]
	for i := range s.pending {
		g := s.group(&s.pending[i])
		if !e.add(&g) {
			break
		}
		s.requested = append(s.requested, g)
	}
	return e.frame
}

// group summarizes the local log heads in the author ID range u for a request: one hash per head if there are few, and
// otherwise one hash per subrange.
func (s *Session) group(u *pendingRange) group {
	g := group{span: u.span, kind: fourFingerprints}
	few := uint64(listThreshold) << max(0, min(int(u.splits)-splitsBeforeWidening, 20))
	switch n := s.index.count(u.span); {
	case n <= min(few, maxTags), u.depth+fourFingerprints.width() > maxDepth:
		g.kind = tagList
	case u.splits == 0:
		g.kind = oneFingerprint
	case !s.sparse && u.depth+sixteenFingerprints.width() <= maxDepth:
		g.kind = sixteenFingerprints
	}
	if g.kind == tagList {
		g.hashes = s.tags(u.span)
		return g
	}
	for _, t := range s.index.totals(u.span, g.kind.width()) {
		g.hashes = append(g.hashes, s.salt.fingerprint(&t))
	}
	return g
}

// tags returns the sorted short hashes of up to maxTags local log heads in the author ID range r. Leaving a head out
// is harmless: the peer then sends it, and the session ignores it as already known.
func (s *Session) tags(r span) []shortHash {
	items, _ := s.index.items(r, math.MaxUint64)
	tags := make([]shortHash, 0, len(items))
	for i := range items {
		tags = append(tags, s.salt.tag(&items[i]))
	}
	slices.SortFunc(tags, compare)
	tags = slices.Compact(tags)
	return tags[:min(len(tags), maxTags)]
}

// applyResponse processes the peer's response and returns the log heads in it that the local index lacks. It drops the
// author ID ranges that are fully compared, and splits those whose hashes differ from the peer's.
func (s *Session) applyResponse(answer []byte) ([]Head, error) {
	results, err := decodeResponse(answer, len(s.requested))
	if err != nil {
		return nil, err
	}
	s.rounds++
	var theirs []Head
	var left []pendingRange
	prints, differ := 0, 0
	for i := range results {
		g, u, r := &s.requested[i], s.pending[i], &results[i]
		switch {
		case r.outcome == listed:
			heads, err := s.unknownHeads(u.span, r.heads)
			if err != nil {
				return nil, err
			}
			theirs = append(theirs, heads...)
		case r.outcome == tooMany && g.kind == tagList:
			parts, err := u.split(r.count)
			if err != nil {
				return nil, err
			}
			left = append(left, parts...)
		case r.fits(g):
			for c := range uint8(1) << g.kind.width() {
				if r.mask>>c&1 != 0 {
					left = append(left, pendingRange{u.child(g.kind.width(), c), u.splits + 1})
				}
			}
			prints += len(g.hashes)
			differ += bits.OnesCount16(r.mask)
		default:
			return nil, fmt.Errorf("%w: result %d does not fit its group", ErrBadAnswer, i)
		}
	}
	if prints > 0 {
		s.sparse = 2*differ < prints
	}
	if len(left)+len(s.pending)-len(results) > maxPendingRanges {
		return nil, fmt.Errorf("%w: more than %d ranges at once", ErrTooMuch, maxPendingRanges)
	}
	s.pending = append(left, s.pending[len(results):]...)
	return theirs, nil
}

// fits reports whether the peer's reply r is a bit mask of the right size for g: one bit for each hash of an author ID
// subrange that g sent.
func (r *result) fits(g *group) bool {
	switch g.kind {
	case oneFingerprint, fourFingerprints:
		return r.outcome == differing && r.mask>>len(g.hashes) == 0
	case sixteenFingerprints:
		return r.outcome == differing16
	}
	return false
}

// unknownHeads returns the received heads that are not in the index. It fails if one lies outside r.
func (s *Session) unknownHeads(r span, received []item) ([]Head, error) {
	var unknown []Head
	for i := range received {
		if !r.has(&received[i].id) {
			return nil, fmt.Errorf("%w: a head that was not asked for", ErrBadAnswer)
		}
		if !s.index.has(&received[i]) {
			unknown = append(unknown, received[i].head())
		}
	}
	return unknown, nil
}

// split divides the author ID range u, whose log heads the peer could not fit into one response. count is the number
// of heads that the peer reports in u. The subranges are sized so that the heads of each should fill at most a quarter
// of a response.
func (u pendingRange) split(count uint64) ([]pendingRange, error) {
	width := uint8(min(max(bits.Len64(count/(headsPerResponse/4)), 1), 10, maxDepth-int(u.depth)))
	if width == 0 {
		return nil, fmt.Errorf("%w: %d authors that share %d bits", ErrBadAnswer, count, u.depth)
	}
	parts := make([]pendingRange, 1<<width)
	for c := range parts {
		parts[c] = pendingRange{span{u.depth + width, u.prefix<<width | uint64(c)}, u.splits + 1}
	}
	return parts, nil
}
