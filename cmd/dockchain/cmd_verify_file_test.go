package main

import (
	"testing"

	"github.com/dockchains/dockchain/node/api"
)

func TestIsOnlyInRegistry(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		img  namedImage
		err  error
		want bool
	}{
		"not in Docker":             {namedImage{name: "r.example/app:1"}, api.ErrNoAlias, true},
		"Docker's copy is unsigned": {namedImage{name: "r.example/app:1"}, api.ErrNotFound, false},
		"local build":               {namedImage{name: "r.example/app:1", local: true}, api.ErrNoAlias, false},
		"unknown author":            {namedImage{name: "alice/app:1"}, api.ErrNoAlias, false},
	} {
		if got := isOnlyInRegistry(tt.img, tt.err); got != tt.want {
			t.Errorf("%s: got %v", name, got)
		}
	}
}
