package signatures

import (
	"time"

	"github.com/dockchains/dockchain/ledger/cosign"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/upstream"
)

// Import caches the signatures of image subject that came from a file, as its registry's answer at the time checked.
// manifests are its referrers and its .sig tag, and read returns their blobs.
func (s *Finder) Import(
	subject upstream.Ref, checked time.Time, manifests []image.Descriptor, read func(d image.Descriptor, limit int64) ([]byte, error),
) error {
	subject, err := upstream.ParseRef(subject.Repository() + "@" + subject.Digest.String())
	if err != nil {
		return err
	}
	found := newSignatureRecord()
	found.Checked = checked
	for _, m := range manifests {
		b, err := read(m, image.MaxManifest)
		if err != nil {
			return err
		}
		doc, err := image.Parse(m.MediaType, b)
		if err != nil {
			return err
		}
		found.ByManifest[m.Digest] = []cosign.Signature{}
		for _, l := range doc.Layers {
			if l.Size > documentLimit(l) {
				continue
			}
			if b, err = read(l, documentLimit(l)); err != nil {
				return err
			}
			all, _ := signaturesIn(l, b) // as in a search, a malformed signature only does not count
			for _, one := range all {
				if one.Names(subject.Digest) {
					found.ByManifest[m.Digest] = append(found.ByManifest[m.Digest], one)
				}
			}
		}
	}
	return s.putRecord(subject, found)
}
