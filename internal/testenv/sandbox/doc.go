//go:build linux

// Package sandbox runs tests on throw-away Debian machines, with two generations of container clients.
//
//	func TestPull(t *testing.T) {
//		t.Parallel()
//		if !sandbox.Enter(t) {
//			return
//		}
//		sandbox.StartDocker(t)
//		// docker, ctr, podman and skopeo in PATH are now those of the sandbox's release.
//	}
//
// mmdebstrap builds the root file system of each [Release] once, from the machine's own apt mirror. That takes about a
// minute, and up to 1.3 GB below dockchain/trees in the user's cache folder. Delete that folder to get newer clients.
//
// A sandbox is an overlay of such a tree, with mount, network, PID, IPC, UTS and cgroup namespaces of its own. Its only
// network is loopback, and the kernel's global settings are read-only. Its files are in memory, and disappear with its
// last process. So a daemon in a sandbox does not write to the real machine, and does not outlive a test that crashes.
//
// To test other versions of clients, set SANDBOX_PROGRAMS to the absolute path of a directory with static programs. It
// becomes /usr/local/bin in each sandbox.
//
// Sandboxes need root.
package sandbox
