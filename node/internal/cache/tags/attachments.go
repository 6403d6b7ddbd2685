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

// IsRepositoryRefused reports whether ref's registry has refused the whole repository to who, and has not served it
// since.
func (ts *Resolver) IsRepositoryRefused(who access.Requester, ref upstream.Ref) bool {
	return ts.refusalIn(who, ref, ts.memory.get(ref.Repository())) != nil
}
