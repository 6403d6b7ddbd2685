package mounts

import (
	"compress/gzip"
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/vbatts/tar-split/tar/asm"
	"github.com/vbatts/tar-split/tar/storage"

	"github.com/dockchains/dockchain/internal/durable"
)

// tarSplitTimeout is how long mounting a complete layer waits for its tar-split file to be written.
const tarSplitTimeout = time.Second

// tarSplitPath returns the path of a layer's tar-split file, from which podman reconstructs the exact tar for push and
// save. It holds the tar headers and a checksum of each file, so it requires the complete layer.
func tarSplitPath(dir, id string) string {
	return filepath.Join(StoreDir(dir), "overlay-layers", id+".tar-split.gz")
}

// ensureTarSplit starts writing the tar-split file of l in the background, unless it exists. It blocks until the file
// is written or wait has passed.
func (s *service) ensureTarSplit(l *layer, wait time.Duration) {
	if _, err := os.Stat(tarSplitPath(s.Dir, l.ID)); err == nil || l.cancelTarSplit != nil || l.Chain != "" {
		return
	}
	ctx, stop := context.WithCancel(s.reads.ctx)
	same, done := *l, make(chan struct{})
	l.cancelTarSplit = func() { stop(); <-done }
	go func() {
		defer close(done)
		if err := writeTarSplit(ctx, tarSplitPath(s.Dir, same.ID), &same); err != nil && ctx.Err() == nil {
			s.log.Warn("podman will not be able to push or save a layer", "digest", same.Digest, "err", err)
		}
	}()
	select {
	case <-done:
	case <-time.After(wait):
	}
}

func writeTarSplit(ctx context.Context, path string, l *layer) error {
	f, err := l.open(l.File)
	if err != nil {
		return err
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { _ = f.Close() })()
	return durable.WriteFunc(path, 0o600, func(w io.Writer) error {
		z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
		r, done, err := asm.NewInputTarStreamWithDone(f, storage.NewJSONPacker(z), storage.NewDiscardFilePutter())
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, r)
		return errors.Join(err, r.Close(), <-done, z.Close())
	})
}
