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

// tarSplitTimeout is how long a pull waits for the split of a layer that is here.
const tarSplitTimeout = time.Second

// tarSplitPath is the file by which podman puts the very same tar together again, for push and save: its headers, and a
// checksum of each file. So it can be written only when the layer is whole.
func tarSplitPath(dir, id string) string {
	return filepath.Join(StoreDir(dir), "overlay-layers", id+".tar-split.gz")
}

// ensureTarSplit writes that file in the background, unless it is there, and waits so long for it.
func (s *service) ensureTarSplit(l *layer, wait time.Duration) {
	if _, err := os.Stat(tarSplitPath(s.Dir, l.ID)); err == nil || l.cancelTarSplit != nil {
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
