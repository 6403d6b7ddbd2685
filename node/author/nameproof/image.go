package nameproof

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// Tag is the tag of the image that proves ownership of a registry namespace.
const Tag = "author"

// Image is the image that proves ownership of a registry namespace. Its bytes must never change, so they are written
// by hand rather than by a library whose output might vary between versions.
type Image struct{ Manifest, Config, Layer []byte }

// NewImage returns the proof image for author, who is named in the label "dockchain.author". It has one empty layer,
// because some registries reject images without layers.
func NewImage[ID ~string](author ID) Image {
	tar := make([]byte, 1024)
	layer := gzipStored(tar)
	config := fmt.Appendf(nil,
		`{"architecture":"amd64","os":"linux","config":{"Labels":{"dockchain.author":"%s"}},`+
			`"rootfs":{"type":"layers","diff_ids":["%s"]}}`,
		author, digest.FromBytes(tar))
	const descriptor = `{"mediaType":"%s","digest":"%s","size":%d}`
	manifest := fmt.Appendf(nil, `{"schemaVersion":2,"mediaType":"%s","config":`+descriptor+`,"layers":[`+descriptor+`]}`, ocispec.MediaTypeImageManifest,
		ocispec.MediaTypeImageConfig, digest.FromBytes(config), len(config), ocispec.MediaTypeImageLayerGzip, digest.FromBytes(layer), len(layer))
	return Image{manifest, config, layer}
}

// Digest returns the digest of the image's manifest.
func (i Image) Digest() digest.Digest { return digest.FromBytes(i.Manifest) }

// gzipStored wraps b in a gzip file (RFC 1952) with one uncompressed block. Clients copy a gzip layer unchanged,
// whereas they would compress a plain tar and so change the digest.
func gzipStored(b []byte) []byte {
	out := []byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff, 1}
	out = binary.LittleEndian.AppendUint16(out, uint16(len(b)))
	out = binary.LittleEndian.AppendUint16(out, ^uint16(len(b)))
	out = binary.LittleEndian.AppendUint32(append(out, b...), crc32.ChecksumIEEE(b))
	return binary.LittleEndian.AppendUint32(out, uint32(len(b)))
}
