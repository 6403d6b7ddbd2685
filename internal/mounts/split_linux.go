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

// splitWithin is how long a pull waits for the split of a layer that is here.
const splitWithin = time.Second

// splitOf is the file by which podman puts the very same tar together again, for push and save: its headers, and a
// checksum of each file. So it can be written only when the layer is whole.
func splitOf(dir, id string) string {
	return filepath.Join(StoreOf(dir), "overlay-layers", id+".tar-split.gz")
}

// split writes that file in the background, unless it is there, and waits so long for it.
func (s *service) split(l *layer, wait time.Duration) {
	if _, err := os.Stat(splitOf(s.Dir, l.ID)); err == nil || l.unsplit != nil {
		return
	}
	ctx, stop := context.WithCancel(s.reads.ctx)
	same, done := *l, make(chan struct{})
	l.unsplit = func() { stop(); <-done }
	go func() {
		defer close(done)
		if err := writeSplit(ctx, splitOf(s.Dir, same.ID), &same); err != nil && ctx.Err() == nil {
			s.log.Warn("podman will not be able to push or save a layer", "digest", same.Digest, "err", err)
		}
	}()
	select {
	case <-done:
	case <-time.After(wait):
	}
}

func writeSplit(ctx context.Context, path string, l *layer) error {
	f, err := l.open(l.File)
	if err != nil {
		return err
	}
	defer f.Close()
	defer context.AfterFunc(ctx, func() { _ = f.Close() })()
	return durable.WriteBy(path, 0o600, func(w io.Writer) error {
		z, _ := gzip.NewWriterLevel(w, gzip.BestSpeed) // the level is valid
		r, done, err := asm.NewInputTarStreamWithDone(f, storage.NewJSONPacker(z), storage.NewDiscardFilePutter())
		if err != nil {
			return err
		}
		_, err = io.Copy(io.Discard, r)
		return errors.Join(err, r.Close(), <-done, z.Close())
	})
}
