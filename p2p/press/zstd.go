package press

import "github.com/klauspost/compress/zstd"

// Zstd returns an Encode that writes one zstd frame per block. Blocks must not exceed window bytes.
func Zstd(window int) (Encode, error) {
	encoder := func(level zstd.EncoderLevel) (*zstd.Encoder, error) {
		return zstd.NewWriter(nil, zstd.WithEncoderLevel(level), zstd.WithEncoderConcurrency(1),
			zstd.WithEncoderCRC(false), zstd.WithWindowSize(window), zstd.WithLowerEncoderMem(true))
	}
	quick, err := encoder(zstd.SpeedFastest)
	if err != nil {
		return nil, err
	}
	good, err := encoder(zstd.SpeedBetterCompression)
	if err != nil {
		return nil, err
	}
	return func(b, block []byte, well bool) []byte {
		if well {
			return good.EncodeAll(block, b)
		}
		return quick.EncodeAll(block, b)
	}, nil
}
