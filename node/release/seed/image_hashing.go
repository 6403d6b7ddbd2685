package seed

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// ImageHashing computes the piece hashes of an image torrent while its blobs download. It stops if a peer supplies the
// info dictionary.
type ImageHashing struct {
	Torrent *metainfo.ImageHasher
	files   map[digest.Digest]int // index of each blob in the torrent's file list
}

// NewImageHashing returns an ImageHashing for the blobs listed in m. The caller must verify m later.
func (c *Content) NewImageHashing(root image.Descriptor, m image.TorrentMap) (*ImageHashing, error) {
	img := &image.Image{Root: root}
	for _, b := range m.Blobs {
		img.Blobs = append(img.Blobs, image.Blob{Descriptor: image.Descriptor{Digest: b.Digest, Size: b.Size}})
	}
	h := &ImageHashing{files: make(map[digest.Digest]int, len(img.Blobs))}
	for i, f := range image.LayoutFiles(img) {
		if f.Digest != "" {
			h.files[f.Digest] = i
		}
	}
	var err error
	h.Torrent, err = metainfo.NewImageHasher(image.LayoutName(root.Digest), c.LayoutSources(img))
	return h, err
}

// File returns the writer that hashes blob d as it is downloaded.
func (h *ImageHashing) File(d digest.Digest) *metainfo.PassingFile {
	return h.Torrent.File(h.files[d])
}
