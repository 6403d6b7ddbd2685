package nameproof

import (
	"encoding/binary"
	"fmt"
	"hash/crc32"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// Tag is that of the image which proves a namespace.
const Tag = "author"

// Image proves a namespace. Its bytes are a format: no library writes them, since a newer one might write others.
type Image struct{ Manifest, Config, Layer []byte }

// NewImage is the image that names an author, in its label "dockchain.author". Its layer is empty: some registries
// refuse an image without one.
func NewImage[ID ~string](author ID) Image {
	tar := make([]byte, 1024)
	layer := gzipStored(tar)
	config := fmt.Appendf(nil, `{"architecture":"amd64","os":"linux","config":{"Labels":{"dockchain.author":"%s"}},"rootfs":{"type":"layers","diff_ids":["%s"]}}`,
		author, digest.FromBytes(tar))
	const descriptor = `{"mediaType":"%s","digest":"%s","size":%d}`
	manifest := fmt.Appendf(nil, `{"schemaVersion":2,"mediaType":"%s","config":`+descriptor+`,"layers":[`+descriptor+`]}`, ocispec.MediaTypeImageManifest,
		ocispec.MediaTypeImageConfig, digest.FromBytes(config), len(config), ocispec.MediaTypeImageLayerGzip, digest.FromBytes(layer), len(layer))
	return Image{manifest, config, layer}
}

// Digest is that of its manifest.
func (i Image) Digest() digest.Digest { return digest.FromBytes(i.Manifest) }

// gzipStored is a gzip file (RFC 1952) of one block that is not compressed. Clients copy such a layer as it is; a plain
// tar they would compress, which changes the digest.
func gzipStored(b []byte) []byte {
	out := []byte{0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0xff, 1}
	out = binary.LittleEndian.AppendUint16(out, uint16(len(b)))
	out = binary.LittleEndian.AppendUint16(out, ^uint16(len(b)))
	out = binary.LittleEndian.AppendUint32(append(out, b...), crc32.ChecksumIEEE(b))
	return binary.LittleEndian.AppendUint32(out, uint32(len(b)))
}
