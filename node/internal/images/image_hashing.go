package images

import (
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// ImageHashing finds the image torrent of an image while its blobs arrive, until somebody
// has given its info dict.
type ImageHashing struct {
	Torrent *metainfo.ImageHasher
	files   map[digest.Digest]int // places of the blobs among the torrent's files
}

// NewImageHashing lays the image out as its torrent map lists it; that the map is right is
// found out later.
func (s *Seeder) NewImageHashing(root image.Descriptor, m image.TorrentMap) (*ImageHashing, error) {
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
	h.Torrent, err = metainfo.NewImageHasher(image.LayoutName(root.Digest), s.LayoutSources(img))
	return h, err
}

// File takes the bytes of a blob as they arrive.
func (h *ImageHashing) File(d digest.Digest) *metainfo.PassingFile {
	return h.Torrent.File(h.files[d])
}
