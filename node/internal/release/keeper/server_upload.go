package keeper

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http/httputil"
	"os"
	"slices"

	"github.com/klauspost/compress/zstd"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/chunks"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/errdefs"
)

// A pendingUpload is an offer whose bytes have not arrived.
type pendingUpload struct {
	Offer
	missing []blobs.Want
	bases   []digest.Digest
	copies  map[digest.Digest][]baseChunk // for each missing layer, in the order of its bytes
}

// A baseChunk is a part of an uploaded layer that an earlier layer has.
type baseChunk struct {
	chunks.Copy
	base digest.Digest
}

func (s *serverSession) offer(ctx context.Context, o Offer) (res response, err error) {
	if _, err := s.checkKept(ctx, o.Repo+":"+o.Tag); err != nil {
		return res, err
	}
	p := &pendingUpload{Offer: o, copies: map[digest.Digest][]baseChunk{}}
	seen := map[digest.Digest]bool{}
	for _, b := range o.Blobs {
		if err := image.CheckDigest(b.Digest); err != nil || b.Size < 0 {
			return res, fmt.Errorf("%w: a blob's digest or size is invalid", errdefs.ErrKeeperRefused)
		}
		s.uploads.Lease.Add(b.Digest)
		if s.mayReuse(ctx, b) {
			s.uploads.Blobs[b.Digest] = true
		} else if !seen[b.Digest] {
			p.missing, res.Missing = append(p.missing, blobs.Want{Digest: b.Digest, Size: b.Size}), append(res.Missing, b.Digest)
		}
		seen[b.Digest] = true
	}
	unreserve, err := s.deps.Blobs.Reserve(ctx, p.missing)
	if err != nil {
		return res, explainFull(err)
	}
	unreserve() // the store counts uploaded bytes as they arrive
	p.bases = s.deps.Images.Bases(ctx, s.uploads.Author, o.Repo)
	s.offered, res.HasBases = p, len(p.bases) > 0
	return res, nil
}

// mayReuse reports whether b is stored and intact, and makes it durable. A digest is not a permission, so a private
// blob counts as missing.
func (s *serverSession) mayReuse(ctx context.Context, b image.Descriptor) bool {
	size, err := s.deps.Blobs.Stat(b.Digest)
	if err == nil {
		err = s.deps.Blobs.Sync(b.Digest)
	}
	uploader, _ := s.server.uploader.Get(b.Digest)
	return err == nil && size == b.Size && (uploader == s.uploads.Author || s.deps.Images.IsPublic(ctx, b.Digest)) &&
		s.deps.Blobs.CheckCached(ctx, b.Digest, func(int) {}) == nil
}

func (s *serverSession) match(ctx context.Context, m match) (response, error) {
	p := s.offered
	i := slices.IndexFunc(p.missing, func(b blobs.Want) bool { return b.Digest == m.Digest })
	if i < 0 {
		return response{}, fmt.Errorf("%w: that layer is not missing", errdefs.ErrKeeperRefused)
	}
	list, err := chunks.Decode(m.Chunks, p.missing[i].Size)
	if err != nil {
		return response{}, err
	}
	var found []baseChunk
	wanted := chunks.NewWanted(list)
	for _, base := range p.bases {
		s.uploads.Lease.Add(base)
		old, _ := s.deps.Images.Chunks(ctx, base) // without them, the signer sends more
		for _, c := range wanted.Find(old) {
			found = append(found, baseChunk{c, base})
		}
	}
	slices.SortFunc(found, func(a, b baseChunk) int { return cmp.Compare(a.To, b.To) })
	p.copies[m.Digest] = found
	return response{Runs: wanted.Missing()}, nil
}

// upload stores the missing blobs, and verifies the offered images.
func (s *serverSession) upload(ctx context.Context) error {
	defer func() { s.offered = nil }()
	body, err := zstd.NewReader(httputil.NewChunkedReader(s.conn.r),
		zstd.WithDecoderConcurrency(1), zstd.WithDecoderMaxWindow(zstdWindow))
	if err != nil {
		return err
	}
	defer body.Close()
	for _, b := range s.offered.missing {
		if err := s.store(ctx, b, body); err != nil {
			return err
		}
		s.uploads.Blobs[b.Digest] = true
		s.server.uploader.Set(b.Digest, s.uploads.Author)
	}
	if _, err := io.ReadFull(body, make([]byte, 1)); err != io.EOF {
		return cmp.Or(err, errors.New("the upload is longer than its blobs"))
	}
	for _, root := range s.offered.Images {
		if err := s.deps.Images.Verify(ctx, &s.uploads, s.offered.Repo, root); err != nil {
			return err
		}
	}
	return nil
}

// store assembles blob b from body and from earlier layers.
func (s *serverSession) store(ctx context.Context, b blobs.Want, body io.Reader) error {
	var parts []io.Reader
	files, at := map[digest.Digest]*os.File{}, int64(0)
	for _, c := range s.offered.copies[b.Digest] {
		if files[c.base] == nil {
			f, err := s.deps.Blobs.Open(c.base)
			if err != nil {
				return fmt.Errorf("%w: %w", errdefs.ErrDamaged, err)
			}
			defer f.Close()
			files[c.base] = f
		}
		parts = append(parts, io.LimitReader(body, c.To-at), io.NewSectionReader(files[c.base], c.From, int64(c.Len)))
		at = c.To + int64(c.Len)
	}
	content := io.MultiReader(append(parts, io.LimitReader(body, b.Size-at))...)
	// Unlike Put, Ingest also reads a blob that is stored, so the signer must have it.
	got, _, err := s.uploads.Lease.Ingest(ctx, b.Digest.Algorithm(), content)
	if err == nil && got != b.Digest {
		return fmt.Errorf("%w: the bytes of %s do not match", errdefs.ErrDamaged, b.Digest)
	}
	return err
}
