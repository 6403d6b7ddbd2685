//go:build e2e

package main

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/rogpeppe/go-internal/testscript"

	"github.com/dockchains/dockchain/internal/testenv"
	"github.com/dockchains/dockchain/internal/testenv/sandbox"
)

// runE2EScripts runs scripts of testdata/e2e, with the whole PATH.
func runE2EScripts(t *testing.T, names ...string) {
	t.Helper()
	params := scriptParams(t, func(*testscript.Env) error { return nil })
	for _, name := range names {
		params.Files = append(params.Files, filepath.Join("testdata", "e2e", name+".txtar"))
	}
	testscript.Run(t, params)
}

// startDocker starts the sandbox's Docker, and lets commands find it at its default socket.
func startDocker(t *testing.T) {
	t.Helper()
	if sandbox.Current() == "" {
		t.Fatal("call sandbox.Enter first")
	}
	if err := os.Unsetenv("DOCKER_HOST"); err != nil { // a sandbox runs only one test
		t.Fatal(err)
	}
	sandbox.StartDocker(t)
}

func TestDockerScripts(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	startDocker(t)
	runE2EScripts(t, "docker", "docker_links", "docker_names")
}

// The scripts try to change /etc and the service, so they run in a sandbox.
func TestPermissions(t *testing.T) {
	t.Parallel()
	if !sandbox.Enter(t) {
		return
	}
	runE2EScripts(t, "permissions", "restart")
}

func TestSudo(t *testing.T) {
	t.Parallel()
	testenv.Root(t)
	runE2EScripts(t, "sudo")
}

func TestTerminalScripts(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "script")
	runE2EScripts(t, "terminal", "terminal_detach")
}

func TestEndorseWithGPG(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "gpg")
	runE2EScripts(t, "endorse_openpgp")
}

func TestProofOpensNoSocket(t *testing.T) {
	t.Parallel()
	testenv.Program(t, "strace")
	runE2EScripts(t, "proof_offline")
}

// TestHiddenFiles runs the script lentfiles with a node in whose mount namespace the user's files do not exist.
func TestHiddenFiles(t *testing.T) {
	t.Parallel()
	testenv.Root(t)
	testenv.Program(t, "unshare")
	testenv.Program(t, "mount")
	const start = `exec unshare --mount sh -c 'mount -t tmpfs none mine && exec dockchain run --ready-file ready.json'`
	params := scriptParams(t, func(e *testscript.Env) error {
		return os.WriteFile(filepath.Join(e.WorkDir, "start.sh"), []byte(start), 0o600)
	})
	params.Files = []string{"testdata/script/lentfiles.txtar"}
	testscript.Run(t, params)
}
