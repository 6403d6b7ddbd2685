package reconcile

import (
	"bytes"
	"slices"
)

// headSource are those that a request is answered from.
type headSource interface {
	totals(s span, width uint8) []total
	items(s span, limit uint64) ([]item, uint64)
}

// Respond answers a request of whoever wants to know what this node has. It
// fails only with ErrBadRequest. Nothing is remembered of a request, and what it
// costs is bounded by its size: see BenchmarkHostileRequest.
func (index *Index) Respond(req []byte) ([]byte, error) { return index.RespondWith(req) }

// RespondWith is Respond for somebody who is told of a few more heads. The index
// has none of their authors.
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

// resultOf returns the result on a group, and false when it needs more than the
// space that is left, in bytes, but would do with more.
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

// maxInlineHeads is the number of heads in a range up to which they are told at once
// when prints differ: cheaper than to go on splitting what the initiator has.
const maxInlineHeads = 2

// listOf has room for so many heads.
func listOf(all headSource, s salt, g *group, room int) (result, bool) {
	items, n := all.items(g.span, uint64(room+len(g.hashes)))
	if items == nil {
		return result{outcome: tooMany, count: n}, n > uint64(headsPerResponse+len(g.hashes))
	}
	fresh := items[:0]
	for i := range items {
		if _, ok := slices.BinarySearchFunc(g.hashes, s.tag(&items[i]), compare); !ok {
			fresh = append(fresh, items[i])
		}
	}
	if len(fresh) > room {
		return result{outcome: tooMany, count: n}, false
	}
	return result{outcome: listed, heads: fresh}, true
}

// headsPerResponse is how many heads fit at least into an answer of their own.
const headsPerResponse = (MaxAnswer - 1 - maxResultHead) / maxHead

// withExtraHead are heads with one that they lack.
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
