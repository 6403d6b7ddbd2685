package main

import (
	"encoding/json"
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
	var pins api.Pins
	const text = `{"pins": [{"ref": "alice.example/app:1"}, {"ref": "a.lan/x", "names": "b.lan/x", "cached": {}}]}`
	if err := json.Unmarshal([]byte(text), &pins); err != nil {
		t.Fatal(err)
	}
	got := append(g.usedRegistries(t.Context(), nil), pinnedRegistries(pins)...)
	for host, want := range map[string]bool{
		"docker.io": true, "helper.lan": true, "own.lan:5000": true, "a.lan": true, "b.lan": true,
		"index.docker.io": false, "alice.example": false, "a.lan; b": false,
	} {
		if slices.Contains(got, host) != want {
			t.Errorf("%s: want %t in %q", host, want, got)
		}
	}
}
