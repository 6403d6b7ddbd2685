package reconcile

import (
	"bytes"
	"slices"
)

// headSource is the set of log heads from which a response is computed.
type headSource interface {
	totals(s span, width uint8) []total
	items(s span, limit uint64) ([]item, uint64)
}

// Respond returns the response to a peer's reconciliation request. Its only error is ErrBadRequest. It keeps no state,
// and its cost is bounded by the request's size (see BenchmarkHostileRequest).
func (index *Index) Respond(req []byte) ([]byte, error) { return index.RespondWith(req) }

// RespondWith is like Respond, but acts as if the index also held the given heads. Their authors must not be in the
// index.
func (index *Index) RespondWith(req []byte, also ...Head) ([]byte, error) {
	r, err := decodeRequest(req)
	if err != nil {
		return nil, err
	}
	var all headSource = index
	for _, h := range also {
		it, err := itemOf(h)
		if err != nil {
			return nil, err
		}
		all = withExtraHead{all, it}
	}
	answer := []byte{version}
	for i := range r.groups {
		res, ok := resultOf(all, r.salt, &r.groups[i], MaxAnswer-len(answer)-maxResultHead)
		if !ok && i > 0 {
			break // no space left: the initiator asks again
		}
		answer = appendResult(answer, &res)
	}
	return answer, nil
}

// resultOf compares a peer's hashes of one author ID range, g, with the local log heads in all, and returns the reply
// for that range. It returns false if the reply needs more than space bytes but could fit into a later response.
func resultOf(all headSource, s salt, g *group, space int) (result, bool) {
	if space < 0 {
		return result{}, false
	}
	if g.kind == tagList {
		return listOf(all, s, g, space/maxHead)
	}
	var sum total
	res := result{outcome: differing}
	if g.kind == sixteenFingerprints {
		res.outcome = differing16
	}
	for i, t := range all.totals(g.span, g.kind.width()) {
		sum.merge(&t)
		if s.fingerprint(&t) != g.hashes[i] {
			res.mask |= 1 << i
		}
	}
	if res.mask != 0 && sum.count <= maxInlineHeads && space >= maxInlineHeads*maxHead {
		if items, _ := all.items(g.span, maxInlineHeads); items != nil {
			return result{outcome: listed, heads: items}, true
		}
	}
	return res, true
}

// maxInlineHeads is the most log heads that an author ID range may hold for the responder to send them as soon as the
// range's hash differs from the peer's. For so few heads, that is cheaper than comparing subranges.
const maxInlineHeads = 2

// listOf returns the local log heads in g's author ID range that the peer lacks, judging by the per-head hashes in g.
// If there are more than limit, the result is tooMany instead. It returns false if the heads do not fit now but might
// fit into a later response.
func listOf(all headSource, s salt, g *group, limit int) (result, bool) {
	items, n := all.items(g.span, uint64(limit+len(g.hashes)))
	if items == nil {
		return result{outcome: tooMany, count: n}, n > uint64(headsPerResponse+len(g.hashes))
	}
	fresh := items[:0]
	for i := range items {
		if _, ok := slices.BinarySearchFunc(g.hashes, s.tag(&items[i]), compare); !ok {
			fresh = append(fresh, items[i])
		}
	}
	if len(fresh) > limit {
		return result{outcome: tooMany, count: n}, false
	}
	return result{outcome: listed, heads: fresh}, true
}

// headsPerResponse is the number of heads guaranteed to fit into an otherwise empty response.
const headsPerResponse = (MaxAnswer - 1 - maxResultHead) / maxHead

// withExtraHead is a headSource with one additional head.
type withExtraHead struct {
	headSource
	it item
}

func (m withExtraHead) totals(s span, width uint8) []total {
	all := m.headSource.totals(s, width)
	for i := range all {
		if s.child(width, uint8(i)).has(&m.it.id) {
			all[i].add(&m.it)
		}
	}
	return all
}

func (m withExtraHead) items(s span, limit uint64) ([]item, uint64) {
	items, n := m.headSource.items(s, limit)
	if !s.has(&m.it.id) {
		return items, n
	}
	if n++; items == nil || n > limit {
		return nil, n
	}
	at, _ := slices.BinarySearchFunc(items, &m.it.id, func(it item, id *[32]byte) int { return bytes.Compare(it.id[:], id[:]) })
	return slices.Insert(items, at, m.it), n
}
