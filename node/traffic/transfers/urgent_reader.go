package transfers

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"os"
	"slices"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// An urgentReader reads a range that a blob's download fetches before all else.
type urgentReader struct {
	ctx       context.Context
	transfers *Transfers
	blob      *PartialBlob
	check     ReadCheck
	want      blobfetch.Urgent
	off       int64
}

// OpenUrgent asks the download of blob d for a range, and returns a reader that waits for it. It starts no download.
// The caller must verify the bytes, regardless of their source.
func (t *Transfers) OpenUrgent(
	ctx context.Context, d digest.Digest, size int64, want blobfetch.Urgent, check ReadCheck,
) io.ReadCloser {
	b := t.PartialBlobs.Acquire(d, size)
	r := &urgentReader{ctx: ctx, transfers: t, blob: b, check: check, want: want, off: want.From}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.urgent = append(b.urgent, r)
	b.wakeDownload()
	return r
}

func (r *urgentReader) Read(p []byte) (int, error) {
	if r.off >= r.want.To {
		return 0, io.EOF
	}
	for {
		_, attempt, grown := r.blob.Written()
		n, err := r.readArrived(p[:min(int64(len(p)), r.want.To-r.off)])
		// After a restart, the file may have had another origin than the one that was checked.
		if _, now, _ := r.blob.Written(); now == attempt && (n > 0 || err != nil) {
			r.off += int64(n)
			return n, err
		}
		select {
		case <-grown:
		case <-r.ctx.Done():
			return 0, context.Cause(r.ctx)
		}
	}
}

// readArrived reads what is on the disk at r's offset, which may be nothing.
func (r *urgentReader) readArrived(p []byte) (int, error) {
	t, d := r.transfers, r.blob.digest
	if _, err := t.deps.Blobs.Stat(d); err == nil {
		f, err := r.check.Stored()
		if err != nil {
			return 0, err
		}
		defer f.Close()
		return f.ReadAt(p, r.off)
	}
	p = p[:min(int64(len(p)), r.blob.stored().Have.End(r.off)-r.off)]
	origin, ok := t.Origins.OfPartial(d)
	if len(p) == 0 || !ok {
		return 0, nil
	}
	if !r.check.Arriving(origin) {
		return 0, access.ErrWithheld
	}
	f, err := os.Open(t.deps.Blobs.Partial(d))
	if errors.Is(err, fs.ErrNotExist) { // it is being moved into the store
		return 0, nil
	}
	if err != nil {
		return 0, err
	}
	defer f.Close()
	return f.ReadAt(p, r.off)
}

func (r *urgentReader) Close() error {
	b := r.blob
	defer r.transfers.PartialBlobs.Release(b)
	b.mu.Lock()
	defer b.mu.Unlock()
	b.urgent = slices.DeleteFunc(b.urgent, func(other *urgentReader) bool { return other == r })
	return nil
}
