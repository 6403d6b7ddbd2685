//go:build e2e

package main

import (
	"testing"

	"github.com/dockchains/dockchain/internal/testenv"
)

func TestSignArchiveWithoutDocker(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "gpg")
	runE2EScripts(t, "save_without_docker")
}
