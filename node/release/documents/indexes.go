package documents

import (
	"encoding/json"
	"errors"
	"fmt"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// MinIndexedSize is the minimum size, in bytes, of an image that is published with file indexes, which let containers
// start during the download. A smaller image downloads as quickly as it could be mounted, and is not worth a log
// entry.
const MinIndexedSize = 32 << 20

// Indexes is the signed document that lets nodes mount an image's layers before downloading them:
//
//	{"layers":{"sha256:LAYER":"sha256:INDEX",…},"tars":{"sha256:LAYER":{"digest":…,"size":…,"infohash":…},…}}
//
// It maps each layer to the digest of its file index (package layerindex), and each gzip layer to its uncompressed
// tar. Both are computed from the layer, so any node that has the layer can serve them. Layers that cannot be mounted
// are omitted. Fields may be added.
type Indexes struct {
	Layers map[digest.Digest]digest.Digest `json:"layers"`
	Tars   map[digest.Digest]SignedTar     `json:"tars,omitempty"`
}

// SignedTar describes the uncompressed tar of a gzip layer, as signed by the image's author.
type SignedTar struct {
	Digest   digest.Digest `json:"digest"`
	Size     int64         `json:"size"`
	Infohash string        `json:"infohash"` // infohash of the tar's layer torrent
}

// DecodeIndexes parses and validates an [Indexes] document.
func DecodeIndexes(b []byte) (all Indexes, err error) {
	err = json.Unmarshal(b, &all)
	for layer, index := range all.Layers {
		if err == nil {
			err = errors.Join(image.CheckDigest(layer), image.CheckDigest(index))
		}
	}
	for _, t := range all.Tars {
		if err == nil && (image.CheckDigest(t.Digest) != nil || t.Size <= 0) {
			err = errors.New("a tar lacks its digest or its size")
		}
	}
	if err != nil {
		return Indexes{}, fmt.Errorf("%w: the list of indexes: %w", api.ErrMalformed, err)
	}
	return all, nil
}
