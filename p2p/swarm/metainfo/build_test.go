package metainfo

import (
	"bytes"
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"
)

// lateFile holds up one of those who read its beginning until all others are done, and then cancels.
type lateFile struct {
	*bytes.Reader
	before atomic.Int32 // how many readers may pass
	cancel func()
}

func (f *lateFile) ReadAt(b []byte, off int64) (int, error) {
	if off == 0 && f.before.Add(-1) == -1 {
		time.Sleep(time.Second)
		f.cancel()
	}
	return f.Reader.ReadAt(b, off)
}

// Cancelling either of the two concurrent hash passes fails the build.
func TestBuildLayerIsCancelled(t *testing.T) {
	t.Parallel()
	layer := make([]byte, 3*blockSize)
	for before := range int32(2) {
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			f := &lateFile{Reader: bytes.NewReader(layer), cancel: cancel}
			f.before.Store(before)
			if _, ih, err := BuildLayer(ctx, digest.FromBytes(layer).Encoded(), f.Size(), f, nil); !errors.Is(err, context.Canceled) {
				t.Errorf("with reader %d held up, the torrent is %s, %v", before, ih, err)
			}
		})
	}
}
