package lazypull

import (
	"bytes"
	"cmp"
	"io"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/inflate/gzipat"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// maxOpenLayers limits the layers that one stream keeps open. Each takes two files and a decompressor.
const maxOpenLayers = 24

// A servedLayer is a stored layer that a stream has open.
type servedLayer struct {
	files []*os.File    // the first is the layer
	blob  digest.Digest // the layer, or its seekable copy
	tar   io.ReaderAt
	size  int64
	// layout verifies decompressed pieces. It is nil for an uncompressed layer.
	layout *metainfo.Layout
	gzip   *gzipat.Reader // tar, if the layer is compressed
	points gzipat.Checkpoints
}

// piece returns the piece that q asks for, or a referral. The bytes are valid until the next call.
func (ss *serverStream) piece(q request) ([]byte, error) {
	s := ss.starter
	if q.kind == opPiece {
		if other := s.server.refer(ss.to, q); other != "" {
			return nil, referral{other}
		}
	}
	l, err := ss.layer(q.digest)
	if err != nil {
		return nil, err
	}
	length := metainfo.PieceLength(l.size)
	off := int64(q.piece) * length
	if off >= l.size {
		return nil, api.ErrNotFound
	}
	n := int(min(length, l.size-off))
	ss.buffer = slices.Grow(ss.buffer[:0], n)[:n]
	if _, err = l.tar.ReadAt(ss.buffer, off); err == nil && l.layout != nil {
		_, err = l.layout.Verify(int(q.piece), bytes.NewReader(ss.buffer))
	}
	if err != nil {
		s.deps.Blobs.CheckLater(l.blob)
		s.forgetAdopted(q.digest)
		s.server.dropMetadata(q.digest)
		ss.closeLayer(q.digest)
	}
	return ss.buffer, err
}

// layer returns the layer d, and opens it if necessary.
func (ss *serverStream) layer(d digest.Digest) (*servedLayer, error) {
	if l := ss.layers[d]; l != nil {
		return l, nil
	}
	for other := range ss.layers { // in random order
		if len(ss.layers) >= maxOpenLayers {
			ss.closeLayer(other)
		}
	}
	format, size, err := ss.formatOf(d)
	if err != nil {
		return nil, err
	}
	f, err := ss.open(d)
	if err != nil {
		return nil, err
	}
	l := &servedLayer{files: []*os.File{f}, blob: d, tar: f, size: size}
	if format != layerindex.Uncompressed {
		if err := ss.starter.openSeekable(l); err != nil {
			l.close()
			return nil, err
		}
	}
	ss.layers[d] = l
	ss.starter.deps.Seeder.RecordUpload(ss.to, d)
	return l, nil
}

// openSeekable makes l, whose compressed blob has passed the gate, read the tar inside.
func (s *Starter) openSeekable(l *servedLayer) error {
	t, err := s.tarOf(s.ctx, l.blob)
	if err != nil {
		return err
	}
	f, err := os.Open(cmp.Or(s.deps.Blobs.Path(t.Copy), s.deps.Indexer.TarFile(l.blob)))
	if err != nil {
		s.server.dropMetadata(l.blob) // the file was deleted
		return err
	}
	r := &gzipat.Reader{File: l.tar, Windows: f, Checkpoints: t.Places}
	if t.Copy != "" {
		l.blob, r.File = t.Copy, f
	}
	l.files, l.tar, l.size = append(l.files, f), r, t.Size
	l.gzip, l.points = r, t.Map().Points
	l.layout, err = metainfo.Parse(t.Info)
	return err
}

func (l *servedLayer) close() {
	for _, f := range l.files {
		_ = f.Close() // it was only read
	}
}

// closeLayer closes d. If its pieces were sent unverified, it is checked now that no container waits for it.
func (ss *serverStream) closeLayer(d digest.Digest) {
	l := ss.layers[d]
	if l.close(); l.layout == nil {
		ss.starter.deps.Blobs.CheckLater(d)
	}
	delete(ss.layers, d)
}

func (ss *serverStream) closeLayers() {
	for d := range ss.layers {
		ss.closeLayer(d)
	}
}
