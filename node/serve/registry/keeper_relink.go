package registry

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/image"
)

// Relink derives lost records from the surviving ones and the stored manifests, after a repair of the database. It
// writes only keys for which mayBeLost returns true, and deletes such tags if their manifest is gone.
func (k *Keeper) Relink(mayBeLost func(key string) bool) error {
	r := &relinker{Keeper: k, mayBeLost: mayBeLost, changes: map[string][]byte{}}
	if err := k.repositories.bucket.View(r.findChanges); err != nil {
		return err
	}
	return kv.WriteBatches(k.repositories.bucket, r.changes)
}

type relinker struct {
	*Keeper
	mayBeLost func(key string) bool
	changes   map[string][]byte // nil deletes the key
}

func (r *relinker) findChanges(tx kv.Txn) error {
	for key := range kv.Keys(tx, "manifest/", "") {
		name, d, _ := strings.Cut(key, ":")
		r.addManifest(tx, name, digest.Digest(d))
	}
	for key, b := range tx.Each("tag/", "") {
		var t tagRecord
		if err := json.Unmarshal(b, &t); err != nil {
			return fmt.Errorf("reading the tag %s: %w", key, err)
		}
		name, _, _ := strings.Cut(key, ":")
		r.addIfLost(tx, name, t.Digest)
		if r.mayBeLost("tag/"+key) && !r.has(tx, manifestKey(name, t.Digest)) {
			r.changes["tag/"+key] = nil
		}
	}
	for key := range kv.Keys(tx, "referrer/", "") {
		if parts := strings.SplitN(key, ":", 4); len(parts) == 4 { // name, the subject's algorithm and hash, digest
			r.addIfLost(tx, parts[0], digest.Digest(parts[3]))
		}
	}
	return tx.Err()
}

func (r *relinker) has(tx kv.Txn, key string) bool {
	_, err := tx.Get(key)
	return !errors.Is(err, kv.ErrNotFound) || r.changes[key] != nil
}

func (r *relinker) isLost(tx kv.Txn, key string) bool { return r.mayBeLost(key) && !r.has(tx, key) }

func (r *relinker) addIfLost(tx kv.Txn, name string, d digest.Digest) {
	if r.isLost(tx, manifestKey(name, d)) {
		r.addManifest(tx, name, d)
	}
}

// addManifest adds the lost records of a manifest that was pushed to the named repository. Its push had to supply all
// that it lists, except foreign layers.
func (r *relinker) addManifest(tx kv.Txn, name string, d digest.Digest) {
	b, err := os.ReadFile(r.blobs.Path(d))
	if err != nil || d.Algorithm().FromBytes(b) != d {
		return // a pull reports that
	}
	doc, err := image.Parse("", b)
	if err != nil {
		return
	}
	now := r.repositories.now().UTC()
	m := manifestRecord{MediaType: doc.MediaType, Size: int64(len(b)), ArtifactType: artifactType(doc), Time: now}
	derived := map[string][]byte{}
	if doc.Subject != nil {
		m.Subject = doc.Subject.Digest
		derived[referrerKey(name, m.Subject, d)] = []byte{}
	}
	derived[manifestKey(name, d)], _ = json.Marshal(m) // these types cannot fail
	derived[repoKey(name)], _ = json.Marshal(repoRecord{Created: now})
	listed := references(doc)
	for _, blob := range listed[:len(listed)-len(doc.Manifests)] {
		if !image.IsForeign(blob.MediaType) {
			derived[linkKey(name, blob.Digest)], derived[usedKey(blob.Digest, name)] = encodeLink(blob.Size, now), []byte{}
		}
	}
	for key, value := range derived {
		if r.isLost(tx, key) {
			r.changes[key] = value
		}
	}
	for _, child := range doc.Manifests {
		wasPushedAsBlob := r.has(tx, linkKey(name, child.Digest)) || r.has(tx, usedKey(child.Digest, name))
		if !image.IsForeign(child.MediaType) && !wasPushedAsBlob { // nobody has checked what such a child lists
			r.addIfLost(tx, name, child.Digest)
		}
	}
}
