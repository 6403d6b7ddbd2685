package site

import (
	"testing"

	"github.com/dockchains/dockchain/node/cache/tags"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// Without patterns, asking for a copy opens nothing that needs a login, and no such copy is accepted.
func TestCopyNeedsPattern(t *testing.T) {
	t.Parallel()
	s := &Site{deps: Deps{Waivers: tags.NewWaivers(nil, tags.WaiversDeps{})}}
	q := downloadRequest{Digest: aDigest, Repository: "quay.io/org/app", Copy: true}
	for _, scope := range []access.Scope{access.ClientLogin, access.NodeLogin, access.Intranet, access.Public} {
		o := access.Origin{Source: access.FromRegistry, Scope: scope, Repository: q.Repository}
		_, isAccepted := s.originOfCopy(q, o)
		if isSent := s.allowsCopy(q.Repository, q.Digest, o); isSent == o.NeedsLogin() || isAccepted != isSent {
			t.Errorf("%v: sent %t, accepted %t", o, isSent, isAccepted)
		}
	}
}
