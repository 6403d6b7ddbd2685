package datadir

import (
	"os"
	"path/filepath"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/internal/filesys"
)

// blobsStateFile says whether blobs/ is known to be empty. It is outside of that folder, which may be on another disk.
const (
	blobsStateFile = "blobs.state"
	blobsEmpty     = "empty\n"
	blobsUsed      = "used\n"
)

// HasBlobs reports whether the data directory home has any blob.
func HasBlobs(home string) bool {
	return !filesys.IsEmpty(filepath.Join(home, "blobs", "sha256")) ||
		!filesys.IsEmpty(filepath.Join(home, "blobs", "sha512"))
}

// ExpectsBlobs reports whether home should have the blobs that its records name. That is so unless it has stored none
// since a restore without images, or since the user has given them up.
func ExpectsBlobs(home string) bool {
	state, err := os.ReadFile(filepath.Join(home, blobsStateFile))
	if err != nil {
		return ImagesLostAt(home).IsZero()
	}
	return string(state) != blobsEmpty
}

// SetExpectsBlobs sets the result of [ExpectsBlobs]. It writes only if that changes.
func SetExpectsBlobs(home string, expects bool) error {
	if ExpectsBlobs(home) == expects {
		return nil
	}
	state := blobsEmpty
	if expects {
		state = blobsUsed
	}
	return durable.Write(filepath.Join(home, blobsStateFile), []byte(state), 0o600)
}
