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
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// layer is the stored record of a mounted layer.
type layer struct {
	api.Mount
	Info     digest.Digest   `json:"info,omitempty"` // blob with the info dictionary, until the layer is complete
	Infohash string          `json:"infohash"`       // infohash of the image that the layer was pulled with
	Manifest digest.Digest   `json:"manifest"`       // manifest of the image that the layer was pulled with
	Author   ledger.AuthorID `json:"author"`         // author of the image that the layer was pulled with
	Repo     string          `json:"repo"`
	Image    string          `json:"image"`           // the image's display name
	Dir      string          `json:"dir"`             // the mount service's directory, if this node can see it
	Claim    []byte          `json:"claim,omitempty"` // the member's signed claim, for a layer of another registry
	Holds    []string        `json:"holds,omitempty"` // see MountsPlan.Holds
	// SecretKey names the partial file with the pieces; see piece_file.go.
	SecretKey digest.Digest `json:"secret_key,omitempty"`

	diffID digest.Digest // as stated in the image's config; set during a pull
}

// MountIDFor returns the ID that m must have if its tar has the digest diffID.
func MountIDFor(m api.Mount, diffID digest.Digest) string {
	if m.Chain != "" {
		return LayerID(m.Chain, diffID)
	}
	return LayerID(m.Parent, diffID)
}

// blobOf returns the layer's digest in the image manifest: that of the gzip file, or else of the tar.
func blobOf(m api.Mount) digest.Digest { return digest.Digest(cmp.Or(m.Packed, m.Digest)) }
func blobSizeOf(m api.Mount) int64     { return cmp.Or(m.PackedSize, m.Size) }

// requiredBlobsOf returns the blobs for which m needs disk space, if its tar is written to the partial file of key.
func requiredBlobsOf(m api.Mount, key digest.Digest) []blobs.Want {
	return slices.Compact([]blobs.Want{{Digest: key, Size: m.Size}, {Digest: blobOf(m), Size: blobSizeOf(m)}})
}

func (l *layer) digest() digest.Digest { return digest.Digest(l.Digest) }
func (l *layer) isPending() bool       { return !l.Whole && l.Broken == "" }
func (l *layer) isUpstream() bool      { return l.Author == "" }
func (l *layer) key() string           { return seed.MountedKey + l.Digest + "/" + l.ID }

func blobsOf(layers []*layer) []digest.Digest {
	all := make([]digest.Digest, len(layers))
	for i, l := range layers {
		all[i] = blobOf(l.Mount)
	}
	return all
}

// LayerID returns podman's ID for the layer diffID on top of parent, which is empty for the base layer. With any other
// ID, podman would copy the layer out of its mount.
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
	if err := errors.Join(image.CheckDigest(l.digest()), image.CheckDigest(blobOf(l.Mount)), image.CheckDigest(l.Manifest)); err != nil {
		return nil, err
	}
	if l.ID != MountIDFor(l.Mount, l.digest()) || l.Size <= 0 {
		return nil, errors.New("the layer record has a wrong ID or size")
	}
	return l, nil
}

func (s *Starter) load() error {
	err := s.deps.Store.View(func(tx kv.Txn) error {
		for key, b := range tx.Each(seed.MountedKey, "") {
			l, err := decodeLayer(b)
			if err != nil {
				s.log.Warn("cannot read the record of a mounted layer", "key", key, "err", err)
				continue
			}
			s.layers[l.ID], s.version = l, max(s.version, l.Offered+1)
		}
		s.loadLeftovers(tx)
		return tx.Err()
	})
	if err != nil {
		return fmt.Errorf("reading the mounted layers: %w", err)
	}
	return nil
}

// put saves layer records and notifies the mount service. The caller holds mu.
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
		return fmt.Errorf("saving the mounted layers: %w", api.SpaceError(err))
	}
	for _, l := range all {
		s.layers[l.ID] = l
	}
	s.replan()
	return nil
}

// replan notifies the mount service that the set of layers to mount has changed, and cancels downloads that are no
// longer needed. The caller must hold mu.
func (s *Starter) replan() {
	s.version++
	s.cancelUnneeded()
	s.wake()
}

// drop forgets a layer that is no longer mounted. The caller holds mu.
func (s *Starter) drop(l *layer) {
	left := leftover{Image: l.Image, Size: l.Size, IsCopy: blobOf(l.Mount) != l.digest()}
	if l.piecesKey() != blobOf(l.Mount) {
		left.pieces = l.piecesKey()
	}
	left.isHeld = s.leftovers[l.digest()].isHeld || s.isHeld(l.digest(), s.deps.LoopFiles())
	err := kv.MakeRoom(s.deps.Store, func(tx kv.Txn) error {
		if err := tx.Delete(l.key()); err != nil || !left.isHeld {
			return err
		}
		return tx.Set(seed.HeldKey+l.Digest, peers.Encode(left))
	})
	if err != nil {
		s.log.Warn("cannot save that a layer is no longer used", "digest", l.Digest, "err", err)
		return
	}
	delete(s.layers, l.ID)
	s.leftovers[l.digest()] = left
	s.replan()
}

// finishLayer records that the download of the mounted layer d has ended. broken is why the layer failed permanently,
// or nil if it is complete.
func (s *Starter) finishLayer(d digest.Digest, broken error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, l := range s.layers {
		if l.digest() != d || !l.isPending() {
			continue
		}
		if l.Whole, l.Info = broken == nil, ""; broken != nil {
			l.Broken = broken.Error()
			s.log.Error("a layer that containers already read is withdrawn; their reads fail from now on",
				"image", l.Image, "digest", d, "err", broken)
		}
		if l.Claim != nil && errors.Is(broken, errMismatch) {
			s.convict(l)
		}
		if c := s.pending[d]; c == nil || c.layout == nil {
			l.Pieces = "" // they could not be checked
		}
		if err := s.put(l); err != nil { // the layer is checked again after a restart
			s.log.Warn("cannot save the state of a mounted layer", "digest", d, "err", err)
			s.replan()
		}
	}
}

// pruneRemoved drops the layer records of a mount service that has stopped and whose directory is gone. If this node
// never saw that directory, it waits for serviceGoneAfter instead.
func (s *Starter) pruneRemoved() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.service.isRunning() {
		return
	}
	longGone := min(time.Since(s.started), time.Since(s.service.lastSeen)) > serviceGoneAfter
	for _, l := range s.layers {
		if (l.Dir == "" && longGone) || (l.Dir != "" && isMissing(l.Dir)) {
			s.drop(l)
		}
	}
}

func isMissing(path string) bool {
	_, err := os.Lstat(path)
	return errors.Is(err, fs.ErrNotExist)
}
