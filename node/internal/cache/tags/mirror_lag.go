package tags

import (
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/upstream"
)

// Outsiders ask only the registry, while the node's clients may ask a passed-on mirror first. A mirror's answer must
// neither move the outsiders' tag back, nor leave them without an image.

// tagHistory is what outsiders need of a tag's earlier images.
type tagHistory struct {
	Replaced [3]digest.Digest  `json:"replaced,omitzero"` // the last images that the registry has moved the tag from
	Before   *pulled.TagRecord `json:"before,omitempty"`  // the outsiders' image before a mirror moved the tag
}

func (h tagHistory) wasReplaced(rec *pulled.TagRecord) bool {
	return rec.FromMirror && slices.Contains(h.Replaced[:], rec.Root.Digest)
}

// historyAfter returns a's history once rec is its image.
func (a answer) historyAfter(rec pulled.TagRecord) tagHistory {
	h, last := a.History, a.Image
	if last == nil || a.refusalFor(false) != nil {
		return tagHistory{}
	}
	switch isMove := rec.Root.Digest != last.Root.Digest; {
	case !rec.FromMirror && isMove:
		return tagHistory{Replaced: [...]digest.Digest{last.Root.Digest, h.Replaced[0], h.Replaced[1]}}
	case !rec.FromMirror:
		h.Before = nil
	case !isMove && !last.FromMirror: // the mirror has caught up
		return tagHistory{}
	case isMove && !h.wasReplaced(last):
		h.Before = last
	}
	return h
}

// imageForOutsiders returns the image of a, the answer for tag ref, that outsiders may know, or nil.
func (ts *Resolver) imageForOutsiders(ref upstream.Ref, a answer) *pulled.TagRecord {
	isProven := func(rec *pulled.TagRecord) bool { return !ts.deps.Source.IsOnlyFromMirror(ref, rec.Root.Digest) }
	before := a.History.Before
	hasBefore := before != nil && before.Alias == "" && isProven(before)
	switch {
	case a.Image == nil:
	case isProven(a.Image) && (!hasBefore || !a.History.wasReplaced(a.Image)):
		return a.Image
	case hasBefore:
		return before
	}
	return nil
}
