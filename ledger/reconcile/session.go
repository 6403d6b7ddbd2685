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
	// DefaultMaxRounds is enough for some 3,500,000 heads that are new.
	DefaultMaxRounds = 256

	// listThreshold is the number of items up to which a range is listed and not
	// split: about where tags get cheaper than prints.
	listThreshold = 8
	// splitsBeforeWidening is how often a range is split before more items are listed
	// in one, twice as many with each further split. Ids that somebody ground to
	// share a prefix can then cost bytes, but no rounds.
	splitsBeforeWidening = 12
	// maxTags fit into a request beside a group's header.
	maxTags = 13_000
	// maxPendingRanges bounds what a session remembers, 16 bytes each.
	maxPendingRanges = 1 << 18
)

// Session is the initiator's side: it learns which heads a responder has that
// differ from those of an index. It is not for concurrent use, the index is; what
// the index learns meanwhile does no harm.
//
// A responder that lies can make a session believe in heads that do not exist or
// miss some that do, as if it had them or not, and nothing else: frames, memory
// and rounds are bounded, and every answer must bring the session forward.
type Session struct {
	// MaxRounds bounds the answers that are read; 0 means DefaultMaxRounds. Set
	// it before First.
	MaxRounds int

	index     *Index
	salt      salt
	rounds    int
	sparse    bool // most prints matched lately: split in few
	pending   []pendingRange
	requested []group // of the first of unsettled
	err       error
}

// pendingRange is a range that is not known to be equal, in ascending order.
type pendingRange struct {
	span
	splits uint8
}

// New returns a session that compares an index with whoever answers.
func New(index *Index) *Session {
	var s salt
	rand.Read(s[:])
	return newSession(index, s)
}

func newSession(index *Index, s salt) *Session {
	return &Session{index: index, salt: s, pending: []pendingRange{{}}}
}

// First returns the request to begin with.
func (s *Session) First() []byte { return s.buildRequest() }

// Next takes the answer to the last request. It returns the heads that the
// responder has and the index has not, or not like this, each author once in a
// session; and the next request, unless the session is done. After an error it is
// over.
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

// buildRequest makes a request of as many unsettled ranges as fit.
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

// group decides what to ask about a range.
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

// tags returns those of the items in a range, ascending, and no more than fit:
// the responder tells an item whose tag is left out, and take sorts it out.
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

// applyResponse settles what an answer settles and splits the rest.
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

// fits tells whether r says of the prints of g which differ.
func (r *result) fits(g *group) bool {
	switch g.kind {
	case oneFingerprint, fourFingerprints:
		return r.outcome == differing && r.mask>>len(g.hashes) == 0
	case sixteenFingerprints:
		return r.outcome == differing16
	}
	return false
}

// unknownHeads returns those heads that the index has not.
func (s *Session) unknownHeads(r span, told []item) ([]Head, error) {
	var news []Head
	for i := range told {
		if !r.has(&told[i].id) {
			return nil, fmt.Errorf("%w: a head that was not asked for", ErrBadAnswer)
		}
		if !s.index.has(&told[i]) {
			news = append(news, told[i].head())
		}
	}
	return news, nil
}

// split splits a range of which the responder says that it has count items there,
// so that those of each part should fit into a quarter of an answer.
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
