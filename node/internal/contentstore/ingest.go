package contentstore

import (
	"os"
	"path/filepath"
	"strings"

	"github.com/opencontainers/go-digest"
)

// OpenIngest opens the file into which containerd is downloading blob d, or the committed blob. A commit renames the
// file, so it stays readable. Its bytes may be wrong, or from anybody's private image: the caller must compare them
// with bytes that it has seen.
func (o *Overlay) OpenIngest(d digest.Digest) (f *os.File, ok bool) {
	if !o.IsEnabled() {
		return nil, false
	}
	ingest, ingestErr := os.Open(o.longestIngest(d)) // first, so that a commit cannot hide both
	committed, _, err := o.open(d)
	if err != nil {
		return ingest, ingestErr == nil
	}
	if ingestErr == nil {
		_ = ingest.Close() // read-only
	}
	return committed, true
}

// longestIngest returns the path of containerd's furthest download of d, or "". Each namespace can have one.
func (o *Overlay) longestIngest(d digest.Digest) (path string) {
	root, longest := filepath.Join(o.dir, "ingest"), int64(-1)
	entries, _ := os.ReadDir(root) // containerd creates it with its first download
	for _, e := range entries {
		ref, err := os.ReadFile(filepath.Join(root, e.Name(), "ref"))
		if err != nil || !strings.HasSuffix(string(ref), d.String()) {
			continue
		}
		data := filepath.Join(root, e.Name(), "data")
		if info, err := os.Lstat(data); err == nil && info.Mode().IsRegular() && info.Size() > longest {
			path, longest = data, info.Size()
		}
	}
	return path
}
