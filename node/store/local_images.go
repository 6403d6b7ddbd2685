package store

import (
	"fmt"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

const localImagePrefix = "held/" // + infohash -> Held

// Held records an image that is completely stored on this node, and whose signed release the node has accepted. The
// node seeds these images. Their names are not stored here, but in the authors' logs.
type Held struct {
	Infohash string             `json:"infohash"` // BitTorrent infohash of the image's torrent
	Root     ocispec.Descriptor `json:"root"`     // top-level index or manifest
	Map      digest.Digest      `json:"map"`      // digest of the blob that lists the image's torrents
	Size     int64              `json:"size"`     // size of the image's OCI layout in bytes
	Added    time.Time          `json:"added"`
}

func (h Held) validate() error {
	switch {
	case checkInfohash(h.Infohash) != nil:
		return checkInfohash(h.Infohash)
	case h.Root.Digest.Validate() != nil || h.Map.Validate() != nil:
		return fmt.Errorf("%w: digest", ErrInvalid)
	case h.Size < 0:
		return fmt.Errorf("%w: size", ErrInvalid)
	}
	return nil
}

// PutHeld adds or replaces the record of a local image.
func (s *Store) PutHeld(h Held) error {
	if err := h.validate(); err != nil {
		return fmt.Errorf("storing image %s: %w", h.Infohash, err)
	}
	return s.updateDisposable(func(txn *badger.Txn) error { return putJSON(txn, localImagePrefix+h.Infohash, h) })
}

// DeleteHeld deletes the record of a local image, if it exists.
func (s *Store) DeleteHeld(infohash string) error {
	return s.delete(func(txn *badger.Txn) error { return txn.Delete([]byte(localImagePrefix + infohash)) })
}

// AllHeld returns the records of all local images, sorted by infohash.
func (s *Store) AllHeld() ([]Held, error) {
	var all []Held
	err := s.view(func(txn *badger.Txn) error {
		for ih, item := range each(txn, localImagePrefix, "", true) {
			var h Held
			if err := item.Value(func(b []byte) error { return decode(localImagePrefix+ih, b, &h) }); err != nil {
				return err
			}
			all = append(all, h)
		}
		return nil
	})
	return all, err
}
