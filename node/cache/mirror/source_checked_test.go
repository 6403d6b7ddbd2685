package mirror

import (
	"bytes"
	"context"
	"io"
	"sync/atomic"
	"testing"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

// A changingSource sends its copies of a blob in turn, one for each request.
type changingSource struct {
	blobfetch.Source
	copies  [][]byte
	verdict blobfetch.Verdict
}

func (s *changingSource) Report(v blobfetch.Verdict) { s.verdict = v }

func (s *changingSource) Open(_ context.Context, r blobfetch.Range) (blobfetch.Stream, error) {
	r.From /= 2 // a stream may carry more than was requested
	body := io.NopCloser(bytes.NewReader(s.copies[0][r.From:r.To]))
	s.copies = s.copies[1:]
	return blobfetch.Stream{ReadCloser: body, Range: r}, nil
}

func TestCheckedSource(t *testing.T) {
	t.Parallel()
	right := bytes.Repeat([]byte("abc"), checkedChunk-1)
	wrong, blob := bytes.Clone(right), image.Descriptor{Digest: digest.FromBytes(right), Size: int64(len(right))}
	wrong[blob.Size-1]++
	want, known := blobfetch.Range{From: checkedChunk + 5, To: blob.Size - 5}, newChecksumCache()
	for _, step := range []struct {
		name    string
		copies  [][]byte
		reaches int64
		verdict blobfetch.Verdict
	}{
		{"wrong first pass", [][]byte{wrong}, want.From, blobfetch.Corrupt},
		{"wrong second pass", [][]byte{right, wrong}, 2 * checkedChunk, blobfetch.Corrupt},
		{"known checksums", [][]byte{right}, want.To, 0},
	} {
		peer := &changingSource{copies: step.copies}
		s, _ := checkedSource{peer, blob, known, new(atomic.Int64)}.Open(t.Context(), want)
		got, err := io.ReadAll(s)
		_ = s.Close()
		isRight := bytes.Equal(got, right[want.From:step.reaches])
		if !isRight || peer.verdict != step.verdict || (err == nil) != (step.verdict == 0) {
			t.Errorf("%s: read %d bytes, %v; verdict %d", step.name, len(got), err, peer.verdict)
		}
	}
}
