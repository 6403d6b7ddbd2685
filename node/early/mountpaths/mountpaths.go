// Package mountpaths holds the names and paths of the mount service, for programs that configure it and must stay small.
package mountpaths

import "path/filepath"

const (
	// DefaultDir is the state directory of the service that "dockchain setup --early" installs.
	DefaultDir = "/var/lib/dockchain-mounts"
	// SnapshotterName is the name of the snapshotter in containerd's configuration.
	SnapshotterName = "dockchain"
	// DefaultSnapshotterSocket is where containerd finds the snapshotter.
	DefaultSnapshotterSocket = "/run/dockchain-mounts/snapshotter.sock"
)

// SnapshotterDir returns the directory of containerd's snapshots, given the service's state directory.
func SnapshotterDir(dir string) string { return filepath.Join(dir, "containerd") }

// DifferName is the name of the service's differ in containerd's configuration. It shares the snapshotter's socket.
const DifferName = SnapshotterName + "-diff"

// Xino is the option that an overlay of mounted layers needs. Each such layer is a file system of its own, and the option
// gives their files one device and distinct inode numbers. Tools that copy files find hard links by those numbers.
const Xino = "xino=on"
