package mirror

import "github.com/dockchains/dockchain/node/upstream"

// Besides tags (see [Tags]), the bucket store.Upstream holds these records:
//
//	image/quay.io/org/app@sha256:…           -> {"root":DESCRIPTOR,"checked":TIME}: pulled under this name
//	pull/00000000000000000042                -> PullRecord
const ImageKey = "image/"

// CachedTag returns the last known result of resolving ref's tag.
func (p *Puller) CachedTag(ref upstream.Ref) (TagRecord, bool) {
	return p.tags.Cached(ref)
}
