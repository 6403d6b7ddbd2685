package main

import (
	"slices"
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestUsedRegistries(t *testing.T) {
	t.Parallel()
	env := map[string]string{
		"HOME": t.TempDir(),
		"DOCKER_AUTH_CONFIG": `{"credHelpers": {"helper.lan": "x"},
			"auths": {"https://index.docker.io/v1/": {}, "own.lan:5000/team": {}, "a.lan; b": {}}}`,
	}
	g := &global{env: func(name string) (string, bool) { return env[name], true }}
	got := append(g.usedRegistries(t.Context(), nil), pinnedRegistries(api.Pins{
		Pins: []api.Pin{{Ref: "alice/app:1.0"}, {Ref: "a.lan/app:1", Names: "a.lan/app:1,b.lan/app:1"}},
	})...)
	for host, want := range map[string]bool{
		"docker.io": true, "helper.lan": true, "own.lan:5000": true, "a.lan": true, "b.lan": true,
		"index.docker.io": false, "alice": false, "a.lan; b": false,
	} {
		if slices.Contains(got, host) != want {
			t.Errorf("%s: want %t in %q", host, want, got)
		}
	}
}
