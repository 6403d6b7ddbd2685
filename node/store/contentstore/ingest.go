package contentstore

import (
	"os"

	"github.com/opencontainers/go-digest"
)

// OpenIngest opens the file into which containerd is downloading blob d, or the committed blob. A commit renames the
// file, so it stays readable. Its bytes may be wrong, or from anybody's private image: the caller must compare them
// with bytes that it has seen.
func (o *Overlay) OpenIngest(d digest.Digest) (f *os.File, ok bool) {
	if !o.IsEnabled() {
		return nil, false
	}
	ingest, ingestErr := os.Open(IngestPath(o.dir, d)) // first, so that a commit cannot hide both
	committed, _, err := o.open(d)
	if err != nil {
		return ingest, ingestErr == nil
	}
	if ingestErr == nil {
		_ = ingest.Close() // read-only
	}
	return committed, true
}
