package contentstore

// This file finds files in the directory of containerd's content store.

import (
	"bytes"
	"os"
	"path/filepath"

	"github.com/opencontainers/go-digest"
)

// BlobPath returns the path of the committed blob d, which must be a valid digest.
func BlobPath(dir string, d digest.Digest) string {
	return filepath.Join(dir, "blobs", d.Algorithm().String(), d.Encoded())
}

// IngestPath returns the path of containerd's furthest download of d, or "". Each namespace can have one.
func IngestPath(dir string, d digest.Digest) (path string) {
	root, longest := filepath.Join(dir, "ingest"), int64(-1)
	entries, _ := os.ReadDir(root) // containerd creates it with its first download
	for _, e := range entries {
		ref, err := os.ReadFile(filepath.Join(root, e.Name(), "ref"))
		if err != nil || !bytes.HasSuffix(ref, []byte(d)) {
			continue
		}
		data := filepath.Join(root, e.Name(), "data")
		if info, err := os.Lstat(data); err == nil && info.Mode().IsRegular() && info.Size() > longest {
			path, longest = data, info.Size()
		}
	}
	return path
}
