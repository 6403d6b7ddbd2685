package registrykeeper

import (
	"bytes"
	"compress/gzip"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/tiles"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// maxBundleBytes is the size of the largest entry bundle.
const maxBundleBytes = entriesPerLayer * (2 + ledger.MaxLeaf)

// A Log is an author's log in a registry. Its head is verified. The ledger must verify its entries against that.
type Log struct {
	Author ledger.AuthorID
	Digest digest.Digest // of the manifest
	Head   *ledger.Proved

	checkpoint ledger.Checkpoint
	entries    []image.Descriptor
	extras     []image.Descriptor // at most one
	get        image.Getter
}

// openLog reads the head of the log with this manifest. get must verify what it returns.
func openLog(ctx context.Context, manifest []byte, get image.Getter) (*Log, error) {
	var m ocispec.Manifest
	if json.Unmarshal(manifest, &m) != nil || !isWithinLimits(m.Layers) {
		return nil, fmt.Errorf("%w: it is not the image of a log", api.ErrMalformed)
	}
	layers, last := m.Layers[:len(m.Layers)-1], m.Layers[len(m.Layers)-1]
	b, err := get(ctx, last)
	if err != nil {
		return nil, err
	}
	l := &Log{Digest: digest.FromBytes(manifest), get: get}
	if err := l.readHead(b); err != nil {
		return nil, fmt.Errorf("%w: the head of the log: %v", api.ErrMalformed, err)
	}
	n := l.Head.Index/entriesPerLayer + 1
	if has := uint64(len(layers)); has != n && has != n+1 {
		return nil, fmt.Errorf("%w: a log of %d entries has %d layers", api.ErrMalformed, l.checkpoint.Size, len(m.Layers))
	}
	l.entries, l.extras = layers[:n], layers[n:]
	return l, nil
}

func isWithinLimits(layers []image.Descriptor) bool {
	left := int64(maxLogBytes)
	for i, l := range layers {
		if i == len(layers)-1 {
			left = maxHeadBytes
		}
		if image.CheckDigest(l.Digest) != nil || l.Size <= 0 || l.Size > left {
			return false
		}
		left -= l.Size
	}
	return len(layers) > 0
}

func (l *Log) readHead(b []byte) (err error) {
	var h head
	if err := json.Unmarshal(b, &h); err != nil {
		return err
	}
	if h.Format != format {
		return fmt.Errorf("it has the format %d, and this version of dockchain reads %d", h.Format, format)
	}
	if l.Head, err = ledger.DecodeProved(h.Proof); err != nil {
		return err
	}
	if _, l.checkpoint, err = l.Head.Verify(); err != nil {
		return err
	}
	if l.Head.Index+1 != l.checkpoint.Size {
		return fmt.Errorf("it proves entry %d of %d", l.Head.Index, l.checkpoint.Size)
	}
	l.Author = l.Head.Author()
	return nil
}

// Contact returns the record of a request that began at the given time, and has brought all of l.
func (l *Log) Contact(began time.Time) Contact {
	return Contact{Digest: l.Digest, Size: l.checkpoint.Size, At: began}
}

// Checkpoint returns the log's checkpoint, both parsed and as a signed note.
func (l *Log) Checkpoint() (ledger.Checkpoint, []byte) { return l.checkpoint, l.Head.Checkpoint }

// ProveHead returns l.Head.
func (l *Log) ProveHead(context.Context) (*ledger.Proved, error) { return l.Head, nil }

// Entries calls fn with each entry from the index from on, and stops at the first error.
func (l *Log) Entries(ctx context.Context, from uint64, fn func(leaf []byte) error) error {
	for from < l.checkpoint.Size {
		n := from / entriesPerLayer
		b, err := l.get(ctx, l.entries[n])
		if err != nil {
			return err
		}
		leaves, err := decodeEntries(b, int(min(entriesPerLayer, l.checkpoint.Size-n*entriesPerLayer)))
		if err != nil {
			return fmt.Errorf("%w: layer %d of the log: %v", api.ErrMalformed, n, err)
		}
		for _, leaf := range leaves[from%entriesPerLayer:] {
			if err := fn(leaf); err != nil {
				return err
			}
			from++
		}
	}
	return nil
}

func decodeEntries(packed []byte, width int) ([][]byte, error) {
	r, err := gzip.NewReader(bytes.NewReader(packed))
	if err != nil {
		return nil, err
	}
	bundle, err := io.ReadAll(io.LimitReader(r, maxBundleBytes+1))
	if err != nil {
		return nil, err
	}
	return tiles.ParseBundle(bundle, width)
}

// Extras returns the unverified extras of the log, or nil.
func (l *Log) Extras(ctx context.Context) ([]byte, error) {
	if len(l.extras) == 0 {
		return nil, nil
	}
	return l.get(ctx, l.extras[0])
}
