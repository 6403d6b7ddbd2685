package lazypull

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// A compressed layer is mounted as its tar, but downloaded as it is, so that the node can seed the image. Unless the
// mount service makes its own tar, that file is then unpacked into a blob that only the mount uses.

// maxSyncUnpackBytes bounds the layers that are unpacked while podman waits for a manifest, in bytes.
const maxSyncUnpackBytes = 1 << 30

var errTarMismatch = fmt.Errorf("%w: it unpacks to other bytes", errMismatch)

// unpack decompresses the layer of m into the blob store, unless the tar is already stored. It checks that the
// layer's content matches m.Digest.
func (s *Starter) unpack(ctx context.Context, m api.Mount) error {
	tar := digest.Digest(m.Digest)
	unlock, err := s.prepareLocks.Lock(ctx, "tar "+m.Digest)
	if err != nil {
		return err
	}
	defer unlock()
	if _, err := s.deps.Blobs.Use(tar); err == nil { // another image may have provided the tar
		return unpackError(ctx, s.checkTar(ctx, m))
	}
	key := s.unpackKey(m)
	release, err := s.deps.Blobs.ReserveCached(ctx, requiredBlobsOf(m, key)...)
	if err != nil {
		return api.SpaceError(err)
	}
	defer release()
	if err = s.inflate(ctx, m, key); err == nil {
		s.writeMu.Lock()
		err = s.deps.Blobs.AdoptFrom(ctx, key, tar, m.Size)
		s.writeMu.Unlock()
	}
	return unpackError(ctx, err)
}

// unpackKey returns the secret digest in whose partial file m is unpacked. It prefers the one with m's pieces.
func (s *Starter) unpackKey(m api.Mount) digest.Digest {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c := s.pending[digest.Digest(m.Digest)]; c != nil && c.secretKey != "" {
		return c.secretKey
	}
	return s.secretKey(m)
}

// unpackError wraps err in errTarMismatch, unless this node is at fault.
func unpackError(ctx context.Context, err error) error {
	_, isDisk := errors.AsType[*os.PathError](err)
	isLocal := isDisk || ctx.Err() != nil || errors.Is(err, api.ErrDiskFull) || errors.Is(err, api.ErrNoBlob)
	if err != nil && !isLocal {
		return fmt.Errorf("%w: %w", errTarMismatch, err)
	}
	return api.SpaceError(err)
}

// inflate decompresses m's blob into the partial file of key, which containers may be reading.
func (s *Starter) inflate(ctx context.Context, m api.Mount, key digest.Digest) error {
	s.writeMu.Lock() // waits for saveRecord
	out, err := os.OpenFile(s.deps.Blobs.Partial(key), os.O_WRONLY|os.O_CREATE, 0o600)
	s.writeMu.Unlock()
	if err != nil {
		return err
	}
	err = s.copyTar(ctx, out, m)
	return errors.Join(err, out.Truncate(m.Size), out.Close()) // resume points may follow the tar
}

// copyTar decompresses m's blob to out, and checks the size.
func (s *Starter) copyTar(ctx context.Context, out io.Writer, m api.Mount) error {
	f, err := s.deps.Blobs.Open(blobOf(m))
	if err != nil {
		return err
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { _ = f.Close() })()
	r := bufio.NewReader(f)
	if format, _ := layerindex.Detect(r); format == layerindex.Zstd { // OpenTar reports errors
		unlock, err := s.prepareLocks.Lock(ctx, "zstd") // one window in memory at a time
		if err != nil {
			return err
		}
		defer unlock()
	}
	z, err := layerindex.OpenTar(r, layerindex.MaxZstdWindow)
	if err != nil {
		return err
	}
	defer z.Close()
	n, err := io.Copy(out, io.LimitReader(z, m.Size+1))
	if err == nil && n != m.Size {
		err = blobs.ErrSizeMismatch
	}
	return err
}

// checkTar checks that m's blob unpacks to the tar that m describes. It needs no disk space.
func (s *Starter) checkTar(ctx context.Context, m api.Mount) error {
	tar := digest.Digest(m.Digest)
	if t, ok := s.deps.Indexer.SavedTar(blobOf(m)); ok && t.Digest == tar && t.Size == m.Size {
		return nil
	}
	v := tar.Verifier()
	err := s.copyTar(ctx, v, m)
	if err == nil && !v.Verified() {
		err = blobs.ErrDigestMismatch
	}
	return err
}
