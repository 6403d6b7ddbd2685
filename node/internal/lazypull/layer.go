package lazypull

import (
	"cmp"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
	"github.com/dockchains/dockchain/node/internal/images"
	"github.com/dockchains/dockchain/node/internal/peers"
	"github.com/dockchains/dockchain/node/kv"
)

// layer is one that podman has from this node.
type layer struct {
	Mount
	Info     digest.Digest   `json:"info,omitempty"` // the file with its info dict, until it is whole
	Infohash string          `json:"infohash"`       // of the image that brought it
	Manifest digest.Digest   `json:"manifest"`       // of that image
	Author   ledger.AuthorID `json:"author"`         // who released that
	Repo     string          `json:"repo"`
	Image    string          `json:"image"` // what the user calls it
	Dir      string          `json:"dir"`   // of the service that mounts it

	signedInfohash string // the infohash of its tar, during a pull
}

// Mount is a layer that podman is to have.
type Mount struct {
	ID     string `json:"id"`               // podman's
	Parent string `json:"parent,omitempty"` // the ID of the layer below
	Digest string `json:"digest"`
	Size   int64  `json:"size"`  // bytes
	Index  string `json:"index"` // the digest of its index
	// Packed is the digest of the gzip file that has this tar, where the image names that.
	Packed     string `json:"packed,omitempty"`
	PackedSize int64  `json:"packed_size,omitempty"` // bytes
	// Whole says that all of it is here, and matched its digest and its index.
	Whole  bool   `json:"whole,omitempty"`
	Broken string `json:"broken,omitempty"` // why nothing of it may be read any more
	// Offered changes with each pull that relies on it.
	Offered uint64 `json:"offered"`
}

// blob is the layer as its image names it.
func (m Mount) blob() digest.Digest { return digest.Digest(cmp.Or(m.Packed, m.Digest)) }
func (m Mount) blobSize() int64     { return cmp.Or(m.PackedSize, m.Size) }

// requiredBlobs returns the blobs for which m needs disk space.
func (m Mount) requiredBlobs() []blobs.Want {
	return slices.Compact([]blobs.Want{{Digest: digest.Digest(m.Digest), Size: m.Size}, {Digest: m.blob(), Size: m.blobSize()}})
}

func (l *layer) digest() digest.Digest { return digest.Digest(l.Digest) }
func (l *layer) isPending() bool       { return !l.Whole && l.Broken == "" }
func (l *layer) key() string           { return images.MountedKey + l.Digest + "/" + l.ID }

// LayerID is what podman calls a layer on top of another one; the lowest has none below it. With any other ID, podman
// would copy the layer out of its mount.
func LayerID(parent string, diffID digest.Digest) string {
	if parent == "" {
		return diffID.Encoded()
	}
	sum := sha256.Sum256([]byte(parent + "+" + diffID.Encoded()))
	return hex.EncodeToString(sum[:])
}

func decodeLayer(b []byte) (*layer, error) {
	l := &layer{}
	if err := json.Unmarshal(b, l); err != nil {
		return nil, err
	}
	if err := errors.Join(image.CheckDigest(l.digest()), image.CheckDigest(l.blob()), image.CheckDigest(l.Manifest)); err != nil {
		return nil, err
	}
	if l.ID != LayerID(l.Parent, l.digest()) || l.Size <= 0 {
		return nil, errors.New("a layer under the ID of another")
	}
	return l, nil
}

func (s *Starter) load() error {
	err := s.deps.Store.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(images.MountedKey, "") {
			l, err := decodeLayer(b)
			if err != nil {
				s.log.Warn("cannot read the record of a mounted layer", "key", key, "err", err)
				continue
			}
			s.layers[l.ID], s.version = l, max(s.version, l.Offered+1)
		}
		return tx.Err()
	})
	if err != nil {
		return fmt.Errorf("reading which layers podman has: %w", err)
	}
	return nil
}

// put saves layers, and tells the service. The caller holds mu.
func (s *Starter) put(all ...*layer) error {
	err := s.deps.Store.Update(func(tx kv.Txn) error {
		for _, l := range all {
			if err := tx.Set(l.key(), peers.Encode(l)); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return fmt.Errorf("saving which layers podman has: %w", errdefs.SpaceError(err))
	}
	for _, l := range all {
		s.layers[l.ID] = l
	}
	s.replan()
	return nil
}

// replan follows a change of the layers. The caller holds mu.
func (s *Starter) replan() {
	s.version++
	s.cancelUnneeded()
	s.wake()
}

// drop forgets a layer that podman no longer has. The caller holds mu.
func (s *Starter) drop(l *layer) {
	if err := kv.MakeRoom(s.deps.Store, func(tx kv.Txn) error { return tx.Delete(l.key()) }); err != nil {
		s.log.Warn("cannot save that podman no longer uses a layer", "digest", l.Digest, "err", err)
		return
	}
	delete(s.layers, l.ID)
	s.replan()
}

// finishLayer notes that a layer is whole, or why it never will be.
func (s *Starter) finishLayer(d digest.Digest, broken string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.layers {
		if l.digest() != d || !l.isPending() {
			continue
		}
		if l.Whole, l.Broken, l.Info = broken == "", broken, ""; broken != "" {
			s.log.Error("a layer that containers already read is withdrawn; their reads fail from now on",
				"image", l.Image, "digest", d, "err", broken)
		}
		if err := s.put(l); err != nil { // after a restart it is found out again
			s.log.Warn("cannot save what became of a mounted layer", "digest", d, "err", err)
			s.replan()
		}
	}
}

// pruneRemoved forgets the layers of a service that was removed with its directory.
func (s *Starter) pruneRemoved() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.layers {
		if _, err := os.Lstat(l.Dir); errors.Is(err, fs.ErrNotExist) && !s.service.isRunning() {
			s.drop(l)
		}
	}
}
