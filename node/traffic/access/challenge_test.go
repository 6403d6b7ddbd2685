package access

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/node/upstream/login"
)

const alice, challenge = "Basic alice", `Bearer realm="https://auth.example"`

var byTag = upstream.Ref{Host: "docker.io", Repo: "team/app", Tag: "1"}

type fakeRegistry struct{ Registries }

func (*fakeRegistry) Challenge(upstream.Ref) string { return challenge }

func as(authorization string) Requester {
	return Requester{Role: Local, Login: login.NewClient(byTag.Repository(), authorization)}
}

func TestChallenge(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		who  Requester
		err  error
		want string
	}{
		"plain HTTP":     {As(Local), api.ErrRegistryDenied, ""},
		"limited":        {as(""), api.ErrRegistryRateLimited, challenge},
		"limited login":  {as(alice), api.ErrRegistryRateLimited, ""},
		"no login":       {as(""), api.ErrRegistryDenied, challenge},
		"hidden image":   {as(""), api.ErrRegistryNotFound, challenge},
		"outage":         {as(""), api.ErrRegistryUnreachable, ""},
		"wrong password": {as(alice), api.ErrRegistryDenied, ""},
		"expired token":  {as("Bearer x"), api.ErrRegistryDenied, challenge + `,error="invalid_token"`},
		"missing image":  {as("Bearer x"), api.ErrRegistryNotFound, ""},
	} {
		if got := Challenge(new(fakeRegistry), tt.who, tt.err); got != tt.want {
			t.Errorf("%s: got %q, want %q", name, got, tt.want)
		}
	}
}
