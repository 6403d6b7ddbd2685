package tags

import (
	"github.com/dockchains/dockchain/node/internal/access"
	"github.com/dockchains/dockchain/node/internal/cache/pulled"
	"github.com/dockchains/dockchain/node/upstream"
)

// RememberTag records an answer that the node got for tag ref outside a pull, unless it knows a newer one. The origins
// of rec.Root decide who may know it.
func (ts *Resolver) RememberTag(ref upstream.Ref, rec pulled.TagRecord) {
	if !ts.memory.get(canonicalTag(ref)).time().After(rec.Checked) {
		ts.rememberImage(access.As(access.Local), ref, rec)
	}
}

// LastImage returns the newest image that tag ref is known to have meant, even if it is no longer cached.
func (ts *Resolver) LastImage(ref upstream.Ref) (_ pulled.TagRecord, ok bool) {
	if ref.Tag == "" {
		return pulled.TagRecord{}, false
	}
	if last := ts.memory.get(canonicalTag(ref)).Image; last != nil {
		return *last, true
	}
	return ts.Cached(ref)
}

// IsRepositoryRefused reports whether ref's registry has refused the whole repository to who, and has not served it
// since.
func (ts *Resolver) IsRepositoryRefused(who access.Requester, ref upstream.Ref) bool {
	return ts.refusalIn(who, ref, ts.memory.get(ref.Repository())) != nil
}
