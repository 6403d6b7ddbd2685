package access

import (
	"testing"

	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

func TestMirrorProvesNothingToOutsiders(t *testing.T) {
	t.Parallel()
	o := OriginOf(t.Context(), nil, upstream.Ref{Host: "docker.io", Repo: "corp/app"}, login.ViaPassedOnMirror)
	for role := range Local + 1 {
		want := role >= Member
		if got := Decide(As(role), o.Repository, o) == Allow; got != want || As(role).Identity().SkipMirrors == want {
			t.Errorf("role %d: allowed: %t, identity: %+v", role, got, As(role).Identity())
		}
	}
}
