package authorlog

import (
	"bytes"
	"fmt"
	"slices"
	"sync"

	"github.com/klauspost/compress/zstd"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/reconcile"
)

// A request for entries accepts a zstd frame as its response if it ends with acceptsZstd. That names a log which
// cannot exist, so it adds at most an empty part to a plain response.
var acceptsZstd = reconcile.Want{Author: ledger.AuthorIDOf([]byte("zstd"))}

const (
	// zstdMagic begins a compressed response. A plain one begins with its version, 1.
	zstdMagic = "\x28\xb5\x2f\xfd"
	// minCompressed is the size in bytes from which a response is compressed. Few entries have little in common.
	minCompressed = 8 << 10
	// compressionWindow covers about 170 entries. They mostly repeat their neighbours.
	compressionWindow = 256 << 10
)

// offerCompression returns q with acceptsZstd, if it fits and the response may be large.
func offerCompression(q reconcile.Pull) reconcile.Pull {
	if n := len(q.Wants); n > 0 && n < reconcile.MaxWants && q.MaxBytes >= minCompressed {
		q.Wants = append(slices.Clip(q.Wants), acceptsZstd)
	}
	return q
}

// cutCompressionOffer returns wants without a final acceptsZstd, and whether there was one.
func cutCompressionOffer(wants []reconcile.Want) (_ []reconcile.Want, found bool) {
	if last := len(wants) - 1; last > 0 && wants[last] == acceptsZstd {
		return wants[:last], true
	}
	return wants, false
}

// A partsCompressor compresses responses with entries. The zero value is ready, and an idle one holds no memory.
type partsCompressor struct{ encoders sync.Pool }

// compress returns the response plain as a zstd frame, or unchanged if that saves nothing.
func (c *partsCompressor) compress(plain []byte) (_ []byte, err error) {
	if len(plain) < minCompressed {
		return plain, nil
	}
	encoder, ok := c.encoders.Get().(*zstd.Encoder)
	if !ok {
		encoder, err = zstd.NewWriter(nil, zstd.WithEncoderConcurrency(1), zstd.WithEncoderCRC(false),
			zstd.WithWindowSize(compressionWindow), zstd.WithLowerEncoderMem(true))
		if err != nil {
			return nil, fmt.Errorf("compressing entries: %w", err)
		}
	}
	defer c.encoders.Put(encoder)
	if frame := encoder.EncodeAll(plain, make([]byte, 0, len(plain)/3)); len(frame) < len(plain) {
		return frame, nil
	}
	return plain, nil
}

// decodeParts parses a response to a request for wanted logs. A compressed one may not expand beyond the limit of a
// plain one.
func decodeParts(b []byte, wanted int) ([]reconcile.Part, error) {
	if bytes.HasPrefix(b, []byte(zstdMagic)) {
		decoder, err := zstd.NewReader(nil, zstd.WithDecoderConcurrency(1),
			zstd.WithDecoderMaxMemory(reconcile.MaxPullAnswer))
		if err != nil {
			return nil, err
		}
		defer decoder.Close()
		if b, err = decoder.DecodeAll(b, nil); err != nil {
			return nil, fmt.Errorf("%w: %w", reconcile.ErrBadParts, err)
		}
	}
	return reconcile.DecodeParts(b, wanted)
}
