package registry

import (
	"errors"
	"fmt"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
)

// push is a manifest to be put into a repository.
type push struct {
	name      string
	mine      bool
	awaited   bool  // see Registry.awaits
	isGateway bool  // it publishes without the repository's setting
	refusal   error // why it must not be published; see Registry.checkPublish
	overrides overrides
	byCosign  bool
	digest    digest.Digest
	size      int64
	document  *image.Document
	tags      []string
	isNew     bool          // the repository did not have the manifest; set only for an awaited attachment
	read      digest.Digest // what the client last got for the tag, if that is one of cosign's
	// adopted holds the sizes of the manifest's blobs that the client did not upload, because the repository already
	// serves them as part of an image that this node published.
	adopted map[digest.Digest]int64
}

func (p push) root() image.Descriptor {
	return image.Descriptor{MediaType: p.document.MediaType, Digest: p.digest, Size: p.size}
}

// tagsToPublish leaves out the manifest's own referrers tag, under which cosign copy pushes each image.
func (p push) tagsToPublish() []string {
	isCopy := func(tag string) bool { return p.byCosign && tag == image.ReferrersTag(p.digest) }
	return slices.DeleteFunc(slices.Clone(p.tags), isCopy)
}

// put checks that the repository has all blobs that a manifest references, and records the manifest. queued reports
// whether it is to be published. replaced has the earlier records of the cosign tags that it has set.
func (s *repoStore) put(p push) (queued bool, replaced map[string]tagRecord, err error) {
	err = s.writes.update(func(tx kv.Txn) error {
		queued, replaced = false, map[string]tagRecord{}
		if err := s.checkReferences(tx, p); err != nil {
			return err
		}
		var repo repoRecord
		known, err := load(tx, repoKey(p.name), &repo)
		if err != nil {
			return err
		}
		publish := p.mine && (repo.PublishOnPush || p.isGateway) && !image.IsBuildCache(p.document)
		if publish {
			p.tags = p.tagsToPublish()
		}
		queued = publish && (len(p.tags) > 0 || p.document.Subject != nil)
		if queued && p.refusal != nil {
			return cannotPublish(p.refusal.Error())
		}
		errs := []error{s.ensureRepo(tx, p.name, known), s.write(tx, p), s.writeTags(tx, p, publish, replaced)}
		if publish && !p.awaited && p.document.Subject != nil {
			errs = append(errs, save(tx, pendingKey(p.name, "@"+p.document.Subject.Digest.String()), pendingRecord{Digest: p.digest, Since: s.now().UTC()}))
		}
		for d, size := range p.adopted {
			errs = append(errs, s.addLink(tx, p.name, d, size))
		}
		return errors.Join(errs...)
	})
	return queued, replaced, err
}

func (s *repoStore) write(tx kv.Txn, p push) error {
	m := manifestRecord{
		MediaType: p.document.MediaType, Size: p.size, ArtifactType: artifactType(p.document), Time: s.now().UTC(),
		WasTagged: p.isGateway && len(p.tags) > 0, Overrides: p.overrides.manifest,
	}
	errs := []error{tx.Delete(tombstoneKey(p.name, tombstoneManifest, p.digest.String()))}
	if p.document.Subject != nil {
		m.Subject = p.document.Subject.Digest
		errs = append(errs, tx.Set(referrerKey(p.name, m.Subject, p.digest), nil))
	}
	return errors.Join(append(errs, save(tx, manifestKey(p.name, p.digest), m))...)
}

func (s *repoStore) writeTags(tx kv.Txn, p push, queued bool, replaced map[string]tagRecord) error {
	var errs []error
	for _, tag := range p.tags {
		t := tagRecord{Digest: p.digest, Time: s.now().UTC(), Overrides: p.overrides.tags[tag]}
		_, isSignature := signedBy(tag)
		if isSignature {
			var old tagRecord
			_, _ = load(tx, tagKey(p.name, tag), &old) // a push repairs an unreadable record
			t.Ancestor = old.ancestorAfter(p)
			replaced[tag] = old
		}
		errs = append(errs,
			tx.Delete(tombstoneKey(p.name, tombstoneTag, tag)),
			save(tx, tagKey(p.name, tag), t),
		)
		if queued && p.awaited && !isSignature {
			errs = append(errs, tx.Delete(tagKey(p.name, tag)))
		}
		if queued && !p.awaited {
			errs = append(errs, save(tx, pendingKey(p.name, tag), pendingRecord{Digest: p.digest, Since: s.now().UTC()}))
		} else {
			errs = append(errs, tx.Delete(pendingKey(p.name, tag))) // the tag has moved, so cancel any queued publish
		}
	}
	return errors.Join(errs...)
}

// artifactType returns the type by which referrers are filtered: the manifest's artifactType, or else its config's
// media type.
func artifactType(doc *image.Document) string {
	if doc.ArtifactType == "" && doc.Config != nil {
		return doc.Config.MediaType
	}
	return doc.ArtifactType
}

// checkReferences checks that the repository has everything that a manifest references, except its subject and
// non-distributable layers. The URLs of such layers are never fetched (CVE-2020-15157).
func (s *repoStore) checkReferences(tx kv.Txn, p push) error {
	for _, d := range references(p.document) {
		if image.IsForeign(d.MediaType) {
			continue
		}
		size, ok, err := linkOf(tx, p.name, d.Digest)
		if err != nil {
			return err
		}
		if !ok {
			size, ok = p.adopted[d.Digest]
		}
		if !ok {
			var m manifestRecord
			if ok, err = load(tx, manifestKey(p.name, d.Digest), &m); err != nil {
				return err
			}
			size = m.Size
		}
		if !ok {
			return notPushed(d.Digest)
		}
		if size != d.Size {
			return badManifest(fmt.Sprintf("%s has %d bytes, not %d", d.Digest, size, d.Size))
		}
	}
	return nil
}

// references returns the descriptors of doc's config, layers and child manifests.
func references(doc *image.Document) []image.Descriptor {
	var all []image.Descriptor
	if doc.Config != nil {
		all = append(all, *doc.Config)
	}
	return append(append(all, doc.Layers...), doc.Manifests...)
}

// untag deletes a tag and reports whether it existed. If tombstone is set, it leaves a deletion marker, so that the
// registry does not serve a published image with that tag instead.
func (s *repoStore) untag(name, tag string, tombstone bool) (ok bool, err error) {
	err = s.writes.free(func(tx kv.Txn) error {
		if ok, err = has(tx, tagKey(name, tag)); err != nil || (!ok && !tombstone) {
			return err
		}
		errs := []error{tx.Delete(tagKey(name, tag)), tx.Delete(pendingKey(name, tag))}
		if tombstone {
			errs = append(errs, s.addTombstone(tx, name, tombstoneTag, tag))
		}
		return errors.Join(errs...)
	})
	return ok, err
}

// maxUntag is how many tags are deleted in one transaction.
const maxUntag = 500

// remove deletes manifest d and its tags from the named repository, and reports whether d existed. If tombstone is
// set, it leaves deletion markers, so that the registry does not serve a published image instead. If the tags need
// several transactions, the last one deletes the manifest.
func (s *repoStore) remove(name string, d digest.Digest, tombstone bool) (ok bool, err error) {
	for more := true; more; {
		err = s.writes.free(func(tx kv.Txn) error {
			var m manifestRecord
			var tags []string
			if ok, err = load(tx, manifestKey(name, d), &m); err != nil || (!ok && !tombstone) {
				more = false
				return err
			}
			if tags, more, err = tagsOf(tx, name, d); err != nil {
				return err
			}
			var errs []error
			for _, tag := range tags {
				errs = append(errs, tx.Delete(tagKey(name, tag)), tx.Delete(pendingKey(name, tag)))
				if tombstone {
					errs = append(errs, s.addTombstone(tx, name, tombstoneTag, tag))
				}
			}
			if !more {
				errs = append(errs, s.removeRecord(tx, name, d, m, tombstone))
			}
			return errors.Join(errs...)
		})
		if err != nil {
			return false, err
		}
	}
	return ok, err
}

func (s *repoStore) removeRecord(tx kv.Txn, name string, d digest.Digest, m manifestRecord, tombstone bool) error {
	errs := []error{tx.Delete(manifestKey(name, d))}
	if m.Subject != "" {
		errs = append(errs, tx.Delete(referrerKey(name, m.Subject, d)))
	}
	if tombstone {
		errs = append(errs, s.addTombstone(tx, name, tombstoneManifest, d.String()))
	}
	return errors.Join(errs...)
}

// tagsOf returns up to maxUntag of the tags that point to manifest d, and reports whether there are more.
func tagsOf(tx kv.Txn, name string, d digest.Digest) (tags []string, more bool, err error) {
	prefix := tagKey(name, "")
	for tag := range tx.Each(prefix, "") {
		var t tagRecord
		if _, err := load(tx, prefix+tag, &t); err != nil {
			return nil, false, err
		}
		if t.Digest != d {
			continue
		}
		if len(tags) == maxUntag {
			return tags, true, nil
		}
		tags = append(tags, tag)
	}
	return tags, false, tx.Err()
}
