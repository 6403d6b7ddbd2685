//go:build linux

package cluster

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"crypto/rand"
	"io"
	"slices"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
	"github.com/opencontainers/go-digest"
)

const (
	tarBlockSize  = 512
	layerFileSize = 1 << 20
)

// A gzipMember is data with its compressed form. Concatenated members are a valid gzip file (RFC 1952, 2.2).
type gzipMember struct{ plain, compressed []byte }

func newGzipMember(plain []byte) gzipMember {
	var b bytes.Buffer
	w := gzip.NewWriter(&b)
	_, _ = w.Write(plain) // a buffer does not fail
	_ = w.Close()
	return gzipMember{plain, b.Bytes()}
}

// A LayerMaker quickly makes large gzip layers that unpack like real ones. It compresses their files only once.
type LayerMaker struct{ files []gzipMember }

// NewLayerMaker returns a LayerMaker whose files are parts of sample, such as a large program.
func NewLayerMaker(sample []byte) LayerMaker {
	var files []gzipMember
	for part := range slices.Chunk(sample[:len(sample)/tarBlockSize*tarBlockSize], layerFileSize) {
		files = append(files, newGzipMember(part))
	}
	return LayerMaker{files}
}

// Layers returns n layers with new digests, which together have at least size compressed bytes.
func (m LayerMaker) Layers(n int, size int64) (layers []v1.Layer) {
	next := 0
	for range n {
		var blob []byte
		diffID := digest.SHA256.Digester()
		add := func(member gzipMember) {
			blob = append(blob, member.compressed...)
			diffID.Hash().Write(member.plain)
		}
		for ; int64(len(blob)) < size/int64(n); next++ {
			file := m.files[next%len(m.files)]
			add(randomHeader(len(file.plain)))
			add(file)
		}
		add(newGzipMember(make([]byte, 2*tarBlockSize))) // ends the archive
		layers = append(layers, gzipLayer{static.NewLayer(blob, types.DockerLayer), diffID.Digest()})
	}
	return layers
}

// gzipLayer is a compressed layer that knows its diff ID without decompressing.
type gzipLayer struct {
	v1.Layer
	diffID digest.Digest
}

func (l gzipLayer) DiffID() (v1.Hash, error) { return v1.NewHash(l.diffID.String()) }

func (l gzipLayer) Uncompressed() (io.ReadCloser, error) {
	r, err := l.Compressed()
	if err != nil {
		return nil, err
	}
	return gzip.NewReader(r)
}

// An Archive is a tar file from which any number of different gzip layers can be made. It is compressed only once.
type Archive struct{ content gzipMember }

// NewArchive returns the Archive of a tar file.
func NewArchive(tarFile []byte) Archive { return Archive{newGzipMember(tarFile)} }

// Layer returns a layer with new digests. It has an empty file with a random name, and then the archive's files.
func (a Archive) Layer() v1.Layer {
	first, diffID := randomHeader(0), digest.SHA256.Digester()
	diffID.Hash().Write(first.plain)
	diffID.Hash().Write(a.content.plain)
	blob := slices.Concat(first.compressed, a.content.compressed)
	return gzipLayer{static.NewLayer(blob, types.DockerLayer), diffID.Digest()}
}

// randomHeader returns the tar header of a file with a random name.
func randomHeader(size int) gzipMember {
	var header bytes.Buffer
	_ = tar.NewWriter(&header).WriteHeader(&tar.Header{Name: rand.Text(), Size: int64(size)}) // it is valid
	return newGzipMember(header.Bytes())
}
