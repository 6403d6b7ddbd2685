package tags

import (
	"time"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// A Copy describes a tag of an image that one member copies to another, so that the receiver can resolve the tag in an
// outage. Age and Slack are in milliseconds, as in answerResponse.
type Copy struct {
	Tag        string `json:"tag"`
	Age        int64  `json:"age"`
	Slack      int64  `json:"slack,omitempty"`
	Anonymous  bool   `json:"anonymous,omitempty"`
	Unverified bool   `json:"unverified,omitempty"` // see [pulled.TagRecord]
	Direct     bool   `json:"direct,omitempty"`     // see Resolver.isDirect
}

// Describe returns the Copy of tag ref to send along with image d. ok is false if the tag no longer points to d, or if
// the registry has refused or deleted it.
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

// AddCopy remembers that tag t of ref's repository pointed to root at the time checked, unless this node knows a newer
// answer. holder is the member that sent the copy. renamed identifies how that member's mirrors rename or replace the
// repository, and is "" if they do not. The copy is ignored if the tag may mean another image there, or if it is
// unverified and this node verifies the registry.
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
