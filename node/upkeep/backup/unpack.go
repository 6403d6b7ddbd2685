package backup

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"path"
	"path/filepath"
	"slices"

	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/internal/durable"
	"github.com/dockchains/dockchain/node/store"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// Unpack restores a backup archive into dir, which must hold no files, and syncs it to disk. After an error, dir is
// unusable.
func Unpack(ctx context.Context, r io.Reader, dir string, log *slog.Logger) (Summary, error) {
	if err := os.MkdirAll(filepath.Join(dir, authorDir), 0o700); err != nil {
		return Summary{}, err
	}
	d := &dirSink{ctx: ctx, dir: dir, log: log}
	d.small.SetLimit(maxParallelWrites)
	s, err := read(r, d)
	if err = errors.Join(err, d.small.Wait()); err != nil {
		return s, err
	}
	if !d.filled {
		return s, fmt.Errorf("%w: it has no records", ErrDamaged)
	}
	for _, sub := range attachmentDirs {
		if err := durable.SyncDir(filepath.Join(dir, sub)); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return s, err
		}
	}
	return s, errors.Join(durable.SyncDir(filepath.Join(dir, authorDir)), durable.SyncDir(dir))
}

type dirSink struct {
	ctx    context.Context
	dir    string
	log    *slog.Logger
	filled bool
	blobs  *blobs.Store // store for the restored blobs; nil until the first blob is read
	small  errgroup.Group
}

// Small blobs are written in parallel, so that their fsyncs overlap. Large ones are written one at a time.
const (
	maxParallelWrites = 16
	smallBlobSize     = 1 << 20 // largest blob that is written in parallel
)

func (d *dirSink) file(name string, content io.Reader) error {
	if dir, _ := path.Split(name); slices.Contains(attachmentDirs, dir) {
		if err := os.MkdirAll(filepath.Join(d.dir, dir), 0o700); err != nil {
			return err
		}
	}
	f, err := os.OpenFile(filepath.Join(d.dir, filepath.FromSlash(name)), os.O_CREATE|os.O_EXCL|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	_, err = io.Copy(f, content)
	return errors.Join(err, f.Sync(), f.Close())
}

func (d *dirSink) records(format int, next func() (string, []byte, error)) error {
	if d.filled {
		return fmt.Errorf("%w: its records are in two places", ErrDamaged)
	}
	d.filled = true
	return store.Fill(filepath.Join(d.dir, "db"), format, d.log, func() (string, []byte, error) {
		if err := d.ctx.Err(); err != nil {
			return "", nil, err
		}
		return next()
	})
}

func (d *dirSink) blob(digest digest.Digest, size int64, content io.Reader) (err error) {
	if d.blobs == nil {
		if d.blobs, err = blobs.Open(d.dir); err != nil {
			return err
		}
	}
	if size > smallBlobSize {
		return d.blobs.Put(d.ctx, digest, size, content)
	}
	b, err := io.ReadAll(content)
	if err != nil {
		return err
	}
	d.small.Go(func() error { return d.blobs.Put(d.ctx, digest, size, bytes.NewReader(b)) })
	return nil
}
