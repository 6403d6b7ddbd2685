package p2p

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"

	"github.com/multiformats/go-varint"
)

// maxToken is the maximum length of operation names and response codes.
const maxToken = 64

// appendFrame appends payload to dst, prefixed with its length as a uvarint.
func appendFrame(dst, payload []byte) []byte {
	dst = binary.AppendUvarint(dst, uint64(len(payload)))
	return append(dst, payload...)
}

// readFrame reads one frame of at most max bytes. It allocates as data arrives instead of trusting the length prefix.
func readFrame(r *bufio.Reader, max int) ([]byte, error) {
	n, err := varint.ReadUvarint(r)
	switch {
	case errors.Is(err, varint.ErrNotMinimal), errors.Is(err, varint.ErrOverflow), errors.Is(err, varint.ErrUnderflow):
		return nil, fmt.Errorf("%w: length: %w", ErrBadFrame, err)
	case err != nil:
		return nil, fmt.Errorf("reading frame: %w", unexpectedEOF(err))
	case n > uint64(max):
		return nil, fmt.Errorf("%w: frame of %d bytes, limit is %d", ErrTooLarge, n, max)
	}
	var b bytes.Buffer
	if _, err := io.CopyN(&b, r, int64(n)); err != nil {
		return nil, fmt.Errorf("reading frame: %w", unexpectedEOF(err))
	}
	return b.Bytes(), nil
}

// unexpectedEOF converts io.EOF inside a frame to io.ErrUnexpectedEOF and normalizes timeouts.
func unexpectedEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return io.ErrUnexpectedEOF
	}
	return normalizeTimeout(err)
}

// readMessage reads a request or response: two length-prefixed frames, then EOF. The first frame, word, is the
// operation name or response code, and the second is the payload. limit returns the maximum payload size for word, in
// bytes.
func readMessage(r io.Reader, limit func(word string) (int, error)) (word string, payload []byte, err error) {
	buf := bufio.NewReader(r)
	first, err := readFrame(buf, maxToken)
	if err != nil {
		return "", nil, err
	}
	if word = string(first); !isToken(word) {
		return "", nil, fmt.Errorf("%w: first frame is not a word", ErrBadFrame)
	}
	max, err := limit(word)
	if err != nil {
		return word, nil, err
	}
	if payload, err = readFrame(buf, max); err != nil {
		return word, nil, err
	}
	switch _, err := buf.ReadByte(); {
	case err == nil:
		return word, nil, fmt.Errorf("%w: bytes after the end", ErrBadFrame)
	case !errors.Is(err, io.EOF):
		return word, nil, fmt.Errorf("reading end: %w", normalizeTimeout(err))
	}
	return word, payload, nil
}

// isToken reports whether s is a valid operation name or response code.
func isToken(s string) bool {
	for i := range len(s) {
		c := s[i]
		if (c < 'a' || c > 'z') && (c < '0' || c > '9') && c != '.' && c != '/' && c != '-' {
			return false
		}
	}
	return len(s) > 0 && len(s) <= maxToken
}
