//go:build e2e

package main

import (
	"path/filepath"
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

func TestQuickstartWithDocker(t *testing.T) {
	if !sandbox.Enter(t) {
		return
	}
	startDocker(t)
	checkQuickstart(t, true)
}

// The image of a dynamically linked program contains its loader and all libraries.
func TestSharedLibraries(t *testing.T) {
	t.Parallel()
	loader, libraries, err := sharedLibraries(testenv.Program(t, "dash"))
	if err != nil {
		t.Fatal(err)
	}
	if loader == "" {
		t.Error("no loader")
	}
	for name, path := range libraries {
		if filepath.Base(path) != name || !filepath.IsAbs(path) {
			t.Errorf("%s is at %s", name, path)
		}
	}
	if len(libraries) == 0 {
		t.Error("no libraries")
	}
}
