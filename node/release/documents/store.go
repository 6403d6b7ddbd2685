package documents

import (
	"bytes"
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
)

// recordKey returns the key in store.Storage that marks a blob as an attached document. KIND is readme or indexes:
//
//	KIND/IMAGE/AUTHOR      -> the digest of the document that was saved last
//	KIND/IMAGE/AUTHOR/REPO -> the digest of another one, which the image has in that repository
//	KIND-copy/IMAGE        -> a backup of a document that this node's author signed
//
// The backup exists because there may be no other copy.
func (k *Kind) recordKey(author ledger.AuthorID, image digest.Digest) string {
	return k.name + "/" + image.String() + "/" + string(author)
}

func (k *Kind) backupKey(image digest.Digest) string {
	return k.name + "-copy/" + image.String()
}

// save stores document as a blob, and records which image and author it belongs to.
func (r *Service) save(ctx context.Context, s Signed, document []byte) error {
	defer r.deps.Blobs.NewLease().Add(digest.FromBytes(document)).Release()
	put := r.deps.Content.CacheBytes
	if s.Author == r.deps.Me.ID {
		put = r.deps.Content.PutBytes
	}
	if _, err := put(ctx, document); err != nil {
		return err
	}
	others, err := r.ofOtherRepositories(s)
	if err != nil {
		return err
	}
	key := s.Kind.recordKey(s.Author, s.Image)
	return api.SpaceError(r.deps.Store.Storage().Update(func(tx kv.Txn) error {
		displaced, _ := tx.Get(key) // there may be none
		for repo, d := range others {
			if string(d) != string(displaced) {
				continue
			}
			if err := tx.Set(key+"/"+repo, []byte(d)); err != nil {
				return err
			}
		}
		if s.Author == r.deps.Me.ID {
			if err := tx.Set(s.Kind.backupKey(s.Image), document); err != nil {
				return err
			}
		}
		return errors.Join(tx.Delete(key+"/"+s.Repo), tx.Set(key, []byte(s.Document.Digest)))
	}))
}

// ofOtherRepositories returns the digests of the documents that the image of s has in other repositories, by repository.
func (r *Service) ofOtherRepositories(s Signed) (map[string]digest.Digest, error) {
	all := map[string]digest.Digest{}
	_, err := r.latest(s.Kind, s.Author, s.Image, func(other *Signed) bool {
		if other.Repo != s.Repo && all[other.Repo] == "" {
			all[other.Repo] = other.Document.Digest
		}
		return false
	})
	return all, err
}

// Adopt records the documents that author attached to image, if they are among the blobs that author has uploaded.
func (r *Service) Adopt(
	ctx context.Context, author ledger.AuthorID, image digest.Digest, uploaded map[digest.Digest]bool,
) error {
	gate := r.deps.Gates.GateTo(func(_ context.Context, d digest.Digest) bool { return uploaded[d] })
	for _, kind := range kinds {
		s, err := r.Of(kind, author, image)
		if err != nil {
			return err
		}
		if s == nil || !uploaded[s.Document.Digest] {
			continue
		}
		b, err := r.deps.Content.ReadBehind(ctx, gate, access.As(access.Local), s.Document.Digest, kind.limit)
		if err == nil {
			err = r.save(ctx, *s, b)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// restore recreates the blob of a document, such as a README, that this node's author attached to image. It uses the
// backup in the database, and returns the content, or nil if there is no backup.
func (r *Service) restore(
	kind *Kind, author ledger.AuthorID, image, document digest.Digest,
) (text []byte, err error) {
	if author != r.deps.Me.ID {
		return nil, nil
	}
	err = r.deps.Store.Storage().View(func(tx kv.Txn) (err error) {
		text, err = tx.Get(kind.backupKey(image))
		return err
	})
	if errors.Is(err, kv.ErrNotFound) || (err == nil && document.Algorithm().FromBytes(text) != document) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if _, err := r.deps.Content.PutBytes(context.Background(), text); err != nil {
		r.log.Warn("cannot restore the file of a document; using the copy", "image", image, "err", err)
	}
	return text, nil
}

// backUpOwn copies the documents that this node's author attached to images into the database, if they have no backup
// there yet. Older versions of dockchain made none. The keys of needs are the digests of the images to check.
func (r *Service) backUpOwn(kind *Kind, needs map[digest.Digest][]digest.Digest) error {
	missing := map[string][]byte{}
	err := r.deps.Store.Storage().View(func(tx kv.Txn) error {
		for image := range needs {
			document, err := tx.Get(kind.recordKey(r.deps.Me.ID, image))
			if err != nil {
				continue // the document is another author's
			}
			if _, err := tx.Get(kind.backupKey(image)); !errors.Is(err, kv.ErrNotFound) {
				continue
			}
			if b, err := r.deps.Content.ReadBlob(digest.Digest(document), kind.limit); err == nil {
				missing[kind.backupKey(image)] = b
			}
		}
		return tx.Err()
	})
	for key, text := range missing { // one transaction each, to stay within the size limit
		err = errors.Join(err, r.deps.Store.Storage().Update(func(tx kv.Txn) error { return tx.Set(key, text) }))
	}
	return err
}

// load returns the content of a stored document, or nil if it is not stored.
func (r *Service) load(kind *Kind, author ledger.AuthorID, image, document digest.Digest) ([]byte, error) {
	var isRecorded bool
	err := r.deps.Store.Storage().View(func(tx kv.Txn) error {
		for _, d := range tx.Each(kind.recordKey(author, image), "") {
			isRecorded = isRecorded || string(d) == string(document)
		}
		return tx.Err()
	})
	if err != nil || !isRecorded {
		return nil, err
	}
	if _, err := r.deps.Blobs.Use(document); err != nil {
		if err := ignoreMissing(err); err != nil {
			return nil, err
		}
		return r.restore(kind, author, image, document)
	}
	// Only save writes the record, and only with the document's bytes in hand.
	saved := r.deps.Gates.GateTo(func(_ context.Context, d digest.Digest) bool { return d == document })
	b, err := r.deps.Content.ReadBehind(context.Background(), saved, access.As(access.Stranger), document, kind.limit)
	return b, ignoreMissing(err)
}

// hasRecord reports whether any version of the document s has been stored.
func (r *Service) hasRecord(s Signed) bool {
	return r.deps.Store.Storage().View(func(tx kv.Txn) error {
		_, err := tx.Get(s.Kind.recordKey(s.Author, s.Image))
		return err
	}) == nil
}

// readmeAuthors returns the authors of the stored READMEs.
func (r *Service) readmeAuthors() (map[ledger.AuthorID]bool, error) {
	authors := map[ledger.AuthorID]bool{}
	return authors, r.deps.Store.Storage().View(func(tx kv.Txn) error {
		for key := range tx.Each(ReadmeKind.name+"/", "") {
			_, author, _ := strings.Cut(key, "/")
			author, _, _ = strings.Cut(author, "/")
			authors[ledger.AuthorID(author)] = true
		}
		return tx.Err()
	})
}

func ignoreMissing(err error) error {
	if api.IsNotFound(err) {
		return nil
	}
	return err
}

// Referenced maps each image for which isKept returns true to the digests of its attached and inherited documents.
// For all other images, it deletes the database records of documents whose blobs no longer exist. The backup of a README
// stays while this author's next release would inherit it.
func (r *Service) Referenced(isKept func(image digest.Digest) bool) (map[digest.Digest][]digest.Digest, error) {
	heirs, err := r.heirs()
	if err != nil {
		return nil, err
	}
	needs := map[digest.Digest][]digest.Digest{}
	for _, kind := range kinds {
		keptWith := func(image digest.Digest) []digest.Digest {
			images := []digest.Digest{image}
			if kind == ReadmeKind {
				images = append(images, heirs[image]...)
			}
			return slices.DeleteFunc(images, func(d digest.Digest) bool { return !isKept(d) })
		}
		if err := r.addReferenced(kind, keptWith, needs); err != nil {
			return needs, err
		}
	}
	return needs, nil
}

func (r *Service) addReferenced(
	kind *Kind, keptWith func(image digest.Digest) []digest.Digest, needs map[digest.Digest][]digest.Digest,
) error {
	collected := map[digest.Digest][]string{} // the record keys of documents without a blob, by image
	err := r.deps.Store.Storage().View(func(tx kv.Txn) error {
		for key, document := range tx.Each(kind.name+"/", "") {
			image, _, _ := strings.Cut(key, "/")
			d := digest.Digest(bytes.Clone(document))
			if kept := keptWith(digest.Digest(image)); len(kept) > 0 {
				for _, image := range kept {
					needs[image] = append(needs[image], d)
				}
			} else if _, err := r.deps.Blobs.Stat(d); api.IsNotFound(err) {
				collected[digest.Digest(image)] = append(collected[digest.Digest(image)], kind.name+"/"+key)
			}
		}
		return tx.Err()
	})
	if err == nil {
		if err := r.backUpOwn(kind, needs); err != nil {
			r.log.Debug("cannot back up a document in the database", "err", err)
		}
	}
	var stale []string
	for image, keys := range collected {
		if kind != ReadmeKind || !r.awaitsHeirs(image) {
			stale = append(append(stale, keys...), kind.backupKey(image))
		}
	}
	if err != nil || len(stale) == 0 {
		return err
	}
	return seed.DeleteKeys(r.deps.Store.Storage(), stale)
}
