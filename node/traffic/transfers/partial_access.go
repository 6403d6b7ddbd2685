package transfers

import (
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/access"
)

// All downloads of a digest take turns at one partial file, and all its readers follow one [PartialBlob]. So a reader
// may see bytes that were fetched for somebody else. Each writer therefore records its origin first
// ([access.Origins.AddToPartial]), and each read is checked against it.

// A ReadCheck decides whether a reader may see a blob that is being downloaded.
type ReadCheck struct {
	// Arriving reports whether the reader may see a partial file with this origin. If not, the reader waits.
	Arriving func(access.Origin) bool
	// Stored opens the blob once any writer has completed it. Its error ends the read.
	Stored func() (*os.File, error)
	// MayFollow lets the reader see provisional bytes, once it has announced that it reads the whole blob.
	MayFollow bool
}

// MayRead applies check to the present origin of d's partial file.
func (t *Transfers) MayRead(d digest.Digest, check ReadCheck) bool {
	o, ok := t.Origins.OfPartial(d)
	return ok && check.Arriving(o)
}

// ResetPartial makes the bytes in d's partial file unreadable, and forgets their origin. The caller holds d's BlobLock.
// It must have deleted the file, or must verify each byte again.
func (t *Transfers) ResetPartial(d digest.Digest) error {
	t.PartialBlobs.restart(d)
	return t.Origins.ForgetPartial(d)
}

// ClaimForRelease prepares d's partial file for a download that verifies each piece against a release. It deletes private
// bytes, because the author chooses the hashes with which they would be compared, and sees what matched. The caller holds
// d's BlobLock.
func (t *Transfers) ClaimForRelease(d digest.Digest) error {
	o, ok := t.Origins.OfPartial(d)
	if ok && o.Scope < access.Network {
		if err := t.deps.Blobs.DropPartial(d); err != nil {
			return err
		}
	}
	if ok && o != t.Origins.Release() {
		if err := t.ResetPartial(d); err != nil {
			return err
		}
	}
	return t.Origins.AddToPartial(d, t.Origins.Release())
}
