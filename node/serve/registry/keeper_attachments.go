package registry

import (
	"cmp"
	"errors"
	"io"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// cosignTags are the suffixes of cosign's tags for an image's signatures, attestations and SBOMs, as in
// "sha256-<hex>.sig".
var cosignTags = []string{".sig", ".att", ".sbom"}

// maxAttached limits the referrers that Attached returns. The newest are kept.
const maxAttached = 1000

// Attached returns the pushed referrers and cosign tags of subject, so that they can be published with the image.
func (k *Keeper) Attached(name string, subject digest.Digest) (a publish.Attached, err error) {
	var referrers []manifestInfo
	err = k.repositories.bucket.View(func(tx kv.Txn) error {
		var repo repoRecord
		if _, err := load(tx, repoKey(name), &repo); err != nil {
			return err
		}
		a.PublishOnPush = repo.PublishOnPush
		if a.HasSubject, err = wasPushed(tx, name, subject); err != nil {
			return err
		}
		for range tx.Each(tombstoneKey(name, tombstoneManifest, ""), "") {
			a.Deleted = true
			break
		}
		for key := range tx.Each(referrersOf(name, subject), "") {
			m := manifestInfo{digest: digest.Digest(key)}
			if ok, err := load(tx, manifestKey(name, m.digest), &m.manifestRecord); err != nil {
				return err
			} else if ok {
				referrers = append(referrers, m)
			}
		}
		for _, end := range cosignTags {
			t, err := tagged(tx, name, image.ReferrersTag(subject)+end)
			if err != nil {
				return err
			}
			if t.Root.Digest != "" {
				t.MarkPublished = func() error { return k.repositories.markPublished(name, t.Tag, t.Root.Digest) }
				a.Tags = append(a.Tags, t)
			}
		}
		return tx.Err()
	})
	if err != nil {
		return a, err
	}
	slices.SortFunc(referrers, func(a, b manifestInfo) int {
		return cmp.Or(a.Time.Compare(b.Time), cmp.Compare(a.digest, b.digest))
	})
	for _, m := range referrers[max(0, len(referrers)-maxAttached):] {
		d, err := describeManifest(k.blobs, m)
		if errors.Is(err, api.ErrNoBlob) {
			continue // deleted from the disk by hand
		}
		if err != nil {
			return a, err
		}
		a.Referrers = append(a.Referrers, d)
	}
	return a, nil
}

// tagged returns the manifest that a tag points to, or the zero value if the tag does not exist.
func tagged(tx kv.Txn, name, tag string) (t publish.Tagged, err error) {
	var rec tagRecord
	var m manifestRecord
	ok, err := load(tx, tagKey(name, tag), &rec)
	if ok {
		ok, err = load(tx, manifestKey(name, rec.Digest), &m)
	}
	if !ok || err != nil {
		return t, err
	}
	root := image.Descriptor{MediaType: m.MediaType, Digest: rec.Digest, Size: m.Size}
	return publish.Tagged{Tag: tag, Root: root, Ancestor: rec.Ancestor}, nil
}

// wasPushed reports whether the named repository has the manifest d, or had it until a client deleted it.
func wasPushed(tx kv.Txn, name string, d digest.Digest) (bool, error) {
	if ok, err := has(tx, manifestKey(name, d)); ok || err != nil {
		return ok, err
	}
	return has(tx, tombstoneKey(name, tombstoneManifest, d.String()))
}

// Left returns the manifests in list that were not deleted from the named repository.
func (k *Keeper) Left(name string, list []image.Descriptor) ([]image.Descriptor, error) {
	return k.repositories.remaining(name, list)
}

func (s *repoStore) remaining(name string, list []image.Descriptor) (left []image.Descriptor, err error) {
	err = s.bucket.View(func(tx kv.Txn) error {
		for _, d := range list {
			gone, err := has(tx, tombstoneKey(name, tombstoneManifest, d.Digest.String()))
			if err != nil {
				return err
			}
			if !gone {
				left = append(left, d)
			}
		}
		return nil
	})
	return left, err
}

// describeManifest returns the descriptor of m for a referrers index, including the manifest's annotations.
func describeManifest(b *blobs.Store, m manifestInfo) (image.Descriptor, error) {
	d := image.Descriptor{MediaType: m.MediaType, Digest: m.digest, Size: m.Size, ArtifactType: m.ArtifactType}
	text, err := readDocument(m, func() (io.ReadCloser, error) { return b.Open(m.digest) })
	if err != nil {
		return d, err
	}
	doc, err := image.Parse(m.MediaType, text)
	if err != nil {
		return d, err
	}
	d.Annotations = doc.Annotations
	return d, nil
}
