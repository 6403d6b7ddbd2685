package tags

import (
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/upstream"
)

// A Copy goes with the copy of an image from one member to another. Its times are as in answerResponse.
type Copy struct {
	Tag        string `json:"tag"`
	Age        int64  `json:"age"`
	Slack      int64  `json:"slack,omitempty"`
	Anonymous  bool   `json:"anonymous,omitempty"`
	Unverified bool   `json:"unverified,omitempty"` // see [pulled.TagRecord]
	Direct     bool   `json:"direct,omitempty"`     // see Resolver.isDirect
}

// Describe returns tag ref for a copy of image d, unless the tag now means something else.
func (ts *Resolver) Describe(ref upstream.Ref, d digest.Digest) (_ Copy, ok bool) {
	rec, r := ts.recallWaived(ref)
	a := ts.responseOf(rec, r)
	if a.Root == nil || a.Root.Digest != d {
		return Copy{}, false
	}
	return Copy{
		Tag:        ref.Tag,
		Age:        a.Age,
		Slack:      a.Slack,
		Anonymous:  ts.IsOpen(ref, *rec),
		Unverified: ts.isUnverified(ref),
		Direct:     ts.Renamed(ref) != "" && ts.isDirect(ref, rec),
	}, true
}

// AddCopy remembers that tag t of ref's repository meant root at the time checked, unless it knows a newer answer.
// renamed is the holder's result of [Resolver.Renamed].
func (ts *Resolver) AddCopy(
	ref upstream.Ref, renamed string, t Copy, root image.Descriptor, holder peer.ID, checked time.Time,
) {
	ref.Tag = t.Tag
	alias, isSameTag := ts.aliasOfHeard(ref, renamed, t.Direct)
	if !isSameTag || (t.Unverified && ts.verifies(ref)) {
		return
	}
	rec := pulled.TagRecord{
		Root:       root,
		Checked:    checked,
		Slack:      time.Duration(t.Slack) * time.Millisecond,
		FromMember: holder.String(),
		Anonymous:  t.Anonymous,
		Waived:     !t.Anonymous,
		Unverified: t.Unverified,
		Alias:      alias,
	}
	ts.memory.change(canonicalTag(ref), func(a *answer) { a.hearImage(rec, ts.deps.Clock.Now()) })
	ts.cache(ref, rec)
}
