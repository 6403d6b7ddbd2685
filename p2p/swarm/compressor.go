package swarm

import (
	"github.com/klauspost/compress/zstd"

	"github.com/dockchains/dockchain/p2p/press"
)

// A compressor compresses and decompresses blocks with zstd.
type compressor struct {
	*press.Press
	dec *zstd.Decoder
}

func newCompressor() (*compressor, error) {
	encode, err := press.Zstd(maxChunk)
	if err != nil {
		return nil, err
	}
	dec, err := zstd.NewReader(nil, zstd.WithDecodeAllCapLimit(true), zstd.WithDecoderConcurrency(0), zstd.WithDecoderLowmem(true))
	if err != nil {
		return nil, err
	}
	return &compressor{press.New(encode), dec}, nil
}

// decompress decodes a zstd frame into b. It returns false unless the frame is valid and yields exactly n bytes.
func (p *compressor) decompress(b []byte, n int, frame []byte) ([]byte, bool) {
	b, err := p.dec.DecodeAll(frame, b[:0:n])
	return b, err == nil && len(b) == n
}
