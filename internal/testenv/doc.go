// Package testenv sets up the environment of this module's tests.
//
// There are two kinds of tests, and neither skips. Those without a build tag need only Go and git, and run the same
// checks for every user. Those with the tag e2e may need root, other programs or minutes, and fail if the machine
// lacks something:
//
//	//go:build e2e
//
//	gpg := testenv.Program(t, "gpg")
//
// The tag long marks tests that need no more than Go and git, but a second or more of CPU.
//
// Tests that start Docker, containerd or podman run in a [github.com/dockchains/dockchain/internal/testenv/sandbox].
package testenv
