package datadir

import (
	"os"
	"path/filepath"
	"slices"

	"github.com/dockchains/dockchain/internal/filesys"
)

// secretFiles returns the paths of the keys, tokens and invitations in home.
func secretFiles(home string) (paths []string) {
	add := func(path string) {
		if info, err := os.Stat(path); err == nil && info.Mode().IsRegular() {
			paths = append(paths, path)
		}
	}
	names := []string{
		"peer.key", "witness.key", "registry.key", "push.key", "api.token", "invitation", "invitation.staged",
	}
	for _, name := range names {
		add(filepath.Join(home, name))
	}
	for _, dir := range []string{"author", "guests"} {
		entries, _ := os.ReadDir(filepath.Join(home, dir)) // the service that needs the folder reports the error
		for _, e := range entries {
			add(filepath.Join(home, dir, e.Name()))
		}
	}
	return paths
}

// ProtectSecrets removes other users' permissions from the keys, tokens and invitations in home, and returns the paths
// that it changed. Kubernetes grants a pod's fsGroup access to them whenever it mounts the volume.
func ProtectSecrets(home string) (closed []string) {
	for _, path := range ExposedSecrets(home) {
		if os.Chmod(path, 0o600) == nil && isPrivate(path) {
			closed = append(closed, path)
		}
	}
	return closed
}

// ExposedSecrets returns the paths of the keys, tokens and invitations in home to which other users have access.
func ExposedSecrets(home string) []string { return slices.DeleteFunc(secretFiles(home), isPrivate) }

func isPrivate(path string) bool {
	info, err := os.Stat(path)
	return err == nil && filesys.IsPrivate(info.Mode())
}
