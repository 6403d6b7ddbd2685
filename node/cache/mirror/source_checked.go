package mirror

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/lru"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

const (
	// checkedChunk is how many bytes of a blob each checksum covers.
	checkedChunk = 1 << 20
	// maxCheckedBlobs limits the blobs whose checksums are kept. They take 32 KiB for each GiB.
	maxCheckedBlobs = 64
)

// checksums are the hashes of a blob's chunks.
type checksums [][sha256.Size]byte

// A checksumCache holds the checksums of blobs that have matched their digest.
type checksumCache struct {
	known     *lru.LRU[string, checksums]
	computing transfers.KeyedMutex
}

func newChecksumCache() *checksumCache {
	return &checksumCache{known: lru.New[string, checksums](maxCheckedBlobs)}
}

// A checkedSource makes a peer a trusted source of a blob that fits neither on the disk nor in memory. Such a blob
// cannot be held back until its digest has matched, so it is downloaded twice. The first pass verifies the digest, and
// keeps only a checksum of each chunk. Later passes return each chunk once it matches its checksum.
type checkedSource struct {
	blobfetch.Source
	blob  image.Descriptor
	cache *checksumCache
	// unseen grows while the client has to wait for verified bytes. See [blobReader.Unseen].
	unseen *atomic.Int64
}

func (s checkedSource) Info() blobfetch.Info {
	info := s.Source.Info()
	info.Trusted = true
	return info
}

// key returns the blob's key in the checksumCache. It includes the size, because another manifest may claim a different
// size for the same digest.
func (s checkedSource) key() string { return fmt.Sprint(s.blob.Digest, "/", s.blob.Size) }

func (s checkedSource) Open(ctx context.Context, want blobfetch.Range) (blobfetch.Stream, error) {
	r := &checkedReader{source: s, ctx: ctx, left: want, chunk: make([]byte, 0, checkedChunk)}
	return blobfetch.Stream{ReadCloser: r, Range: want, BeforeWrite: func() error { return r.body.BeforeWrite() }}, nil
}

// A checkedReader is the stream of a checkedSource. Until it has verified bytes, its reads return 0 and no error.
type checkedReader struct {
	source checkedSource
	ctx    context.Context
	left   blobfetch.Range

	body  blobfetch.Stream // the running pass; its Range begins with chunk
	chunk []byte
	ready []byte // verified, and not read yet
	sums  checksums

	// These are set during a first pass.
	whole  digest.Verifier
	unlock func()
}

func (r *checkedReader) Read(b []byte) (n int, err error) {
	switch {
	case len(r.ready) > 0:
	case r.left.Len() == 0:
		err = io.EOF
	case r.body.ReadCloser == nil:
		err = r.beginPass()
	default:
		err = r.fill()
	}
	r.source.unseen.Add(1)
	n = copy(b, r.ready)
	r.ready, r.left.From = r.ready[n:], r.left.From+int64(n)
	return n, err
}

// beginPass opens the peer's stream: for the whole blob if its checksums are unknown, and otherwise for the wanted
// chunks. If another reader is still busy with the first pass after a second, it opens nothing, and the next Read tries
// again.
func (r *checkedReader) beginPass() error {
	s := r.source
	waiting, cancel := context.WithTimeout(r.ctx, time.Second)
	defer cancel()
	unlock, err := s.cache.computing.Lock(waiting, s.key())
	if err != nil {
		return context.Cause(r.ctx)
	}
	want := blobfetch.Range{To: s.blob.Size}
	if r.sums, _ = s.cache.known.Get(s.key()); r.sums == nil {
		r.whole, r.unlock = s.blob.Digest.Verifier(), unlock
	} else {
		unlock()
		want.From = r.left.From / checkedChunk * checkedChunk
		want.To = min(want.To, (r.left.To+checkedChunk-1)/checkedChunk*checkedChunk)
	}
	if r.body, err = s.Source.Open(r.ctx, want); err != nil {
		return err
	}
	_, err = io.CopyN(io.Discard, r.body, want.From-r.body.Range.From)
	r.body.Range = want
	return err
}

// fill reads from the peer once, and checks the chunk if it is then complete.
func (r *checkedReader) fill() error {
	from, size := r.body.Range.From, min(checkedChunk, r.body.Range.Len())
	n, err := r.body.Read(r.chunk[len(r.chunk):size])
	if r.chunk = r.chunk[:len(r.chunk)+n]; int64(len(r.chunk)) < size {
		return err
	}
	chunk, sum := r.chunk, sha256.Sum256(r.chunk)
	r.chunk, r.body.Range.From = chunk[:0], from+size
	if r.whole == nil {
		if sum != r.sums[from/checkedChunk] {
			return r.reject()
		}
		r.ready = chunk[r.left.From-from : min(size, r.left.To-from)]
		return nil
	}
	_, _ = r.whole.Write(chunk) // a hash never fails
	if r.sums = append(r.sums, sum); r.body.Range.Len() > 0 {
		return nil
	}
	if !r.whole.Verified() {
		return r.reject()
	}
	r.source.cache.known.Set(r.source.key(), r.sums)
	_ = r.Close() // read-only
	r.body, r.whole, r.unlock = blobfetch.Stream{}, nil, nil
	return nil
}

func (r *checkedReader) reject() error {
	r.source.Report(blobfetch.Corrupt)
	return &blobfetch.SourceError{Err: errors.New("a peer sent other content"), Permanent: true}
}

// Close closes the stream from the peer. If r was verifying the whole blob, another reader may then do so.
func (r *checkedReader) Close() error {
	if r.unlock != nil {
		r.unlock()
	}
	if r.body.ReadCloser == nil {
		return nil
	}
	return r.body.Close()
}
