package keeper

import (
	"context"
	"fmt"
	"io"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/filesys"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/image/chunks"
	"github.com/dockchains/dockchain/node/image/gzipchunks"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// scratchMargin is the disk space that must stay free beside a scratch file and the upload.
const scratchMargin = 64 << 20

// GzipBases fills gzip layers from a keeper's earlier releases. delta.Updater implements it.
type GzipBases interface {
	GzipBases(ctx context.Context, author ledger.AuthorID, repo string) []image.TorrentBlob
	ChooseGzipBases(ctx context.Context, g gzipchunks.Layer, sample []byte) []digest.Digest
	FillGzip(
		ctx context.Context, list *io.LimitedReader, size int64, bases []digest.Digest, out gzipchunks.File,
	) (missing []chunks.Run, _ error)
}

// A gzipLayer is a missing layer for which a sketch has found bases.
type gzipLayer struct {
	blobs.Want
	bases   []digest.Digest
	scratch *os.File // has all bytes but the missing ones; nil before the fill
	missing []chunks.Run
}

func (s *serverSession) probe(n int64) error {
	defer s.meter()()
	_, err := io.CopyN(io.Discard, s.conn.r, min(n, gzipchunks.MaxProbe))
	return err
}

func (s *serverSession) sketch(ctx context.Context, q sketch) (response, error) {
	p := s.offered
	i := slices.IndexFunc(p.missing, func(b blobs.Want) bool { return b.Digest == q.Digest })
	if i < 0 || p.filled[q.Digest] != nil || q.LinkRate <= 0 {
		return response{}, fmt.Errorf("%w: that layer is not missing", api.ErrKeeperRefused)
	}
	l := &gzipLayer{Want: p.missing[i]}
	need := l.Size + scratchMargin
	for _, b := range p.missing {
		need += b.Size
	}
	if space, err := filesys.SpaceOf(s.deps.Blobs.StagingDir()); err != nil || int64(space.Free) > need {
		g := gzipchunks.Layer{Author: s.uploads.Author, Repo: p.Repo, Tag: p.Tag, Size: l.Size, LinkRate: q.LinkRate}
		l.bases = s.deps.Gzip.ChooseGzipBases(ctx, g, q.Sample)
	}
	p.sketched = l
	return response{HasBases: len(l.bases) > 0}, nil
}

// fill reads the list of the layer of the last sketch. If it cannot use that, it asks for the whole layer.
func (s *serverSession) fill(ctx context.Context, length int64) (response, error) {
	p, l := s.offered, s.offered.sketched
	if p.sketched = nil; l == nil || length > int64(gzipchunks.MaxList(l.Size)) {
		return response{}, fmt.Errorf("%w: it has not asked for this list", api.ErrKeeperRefused)
	}
	defer s.meter()()
	saved := s.createResumeFile(listFile, l.Want)
	defer saved.close()
	whole := io.MultiReader(p.arrived[l.Digest].list.reader(), io.TeeReader(s.conn.r, p.claimant))
	list := &io.LimitedReader{R: io.TeeReader(whole, saved), N: length}
	var err error
	if l.scratch, err = os.CreateTemp(s.deps.Blobs.StagingDir(), "fill-*"); err == nil {
		_ = os.Remove(l.scratch.Name()) // it stays open
		p.filled[l.Digest] = l
		l.missing, err = s.deps.Gzip.FillGzip(ctx, list, l.Size, l.bases, l.scratch)
	}
	if err != nil {
		s.server.log.Debug("cannot fill a gzip layer", "digest", l.Digest, "err", err)
		l.missing = []chunks.Run{{To: l.Size}}
	}
	_, err = io.Copy(io.Discard, list)
	return response{PackedRuns: gzipchunks.PackRuns(l.missing)}, err
}

// A filledReader reads a gzip layer from its scratch file, and the missing bytes from an upload.
type filledReader struct {
	*gzipLayer
	upload io.Reader
	at     int64
}

func (r *filledReader) Read(b []byte) (n int, err error) {
	next := chunks.Run{From: r.Size, To: r.Size}
	if len(r.missing) > 0 {
		next = r.missing[0]
	}
	switch {
	case r.at == r.Size:
		return 0, io.EOF
	case r.at < next.From:
		n, err = r.scratch.ReadAt(b[:min(int64(len(b)), next.From-r.at)], r.at)
	default:
		if n, err = r.upload.Read(b[:min(int64(len(b)), next.To-r.at)]); r.at+int64(n) == next.To {
			r.missing, err = r.missing[1:], nil
		}
	}
	r.at += int64(n)
	return n, err
}
