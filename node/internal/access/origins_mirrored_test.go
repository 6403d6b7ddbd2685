package access

import (
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/internal/cache/login"
	"github.com/dockchains/dockchain/node/kv"
	"github.com/dockchains/dockchain/node/upstream"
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

func TestMirroredOriginsMigrateOnce(t *testing.T) {
	t.Parallel()
	s, err := LoadOrigins(new(kv.Mem), false)
	if err != nil {
		t.Fatal(err)
	}
	d, o := digest.FromString("layer"), Origin{FromRegistry, Intranet, "docker.io/corp/app"}
	for _, want := range []Verdict{Prove, Allow} {
		s.insert(d, o)
		err := s.MigrateMirrored(func(host string) bool { return host == "docker.io" })
		if got := Decide(As(Served), o.Repository, s.Of(d)...); err != nil || got != want {
			t.Errorf("got %d and %v, want %d", got, err, want)
		}
	}
}
