package retention

import (
	"bytes"
	"compress/gzip"
	"encoding/binary"
	"testing"
	"time"

	"github.com/dockchains/dockchain/node/traffic/peers"
)

// ends is a large file of which only the first and last four bytes are known.
type ends struct{ head, tail []byte }

func (e ends) ReadAt(b []byte, off int64) (int, error) {
	if off == 0 {
		return copy(b, e.head), nil
	}
	return copy(b, e.tail), nil
}

func TestUnpackedSize(t *testing.T) {
	t.Parallel()
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write(make([]byte, 1_000_000)); err != nil || w.Close() != nil {
		t.Fatal(err)
	}
	if got := unpackedSize(bytes.NewReader(packed.Bytes()), int64(packed.Len())); got != 1_000_000 {
		t.Errorf("a million zeros are %d bytes", got)
	}
	says := func(n int64) ends {
		return ends{[]byte{0x1f, 0x8b, 8, 0}, binary.LittleEndian.AppendUint32(nil, uint32(n))}
	}
	for what, tt := range map[string]struct {
		file       ends
		size, want int64
	}{
		"a plain tar":     {ends{[]byte("etc/"), make([]byte, 4)}, 5000, 5000},
		"zstd":            {ends{[]byte{0x28, 0xb5, 0x2f, 0xfd}, nil}, 5000, 15_000},
		"several members": {says(0), 50_000_000, 150_000_000},
		"over 4 GiB":      {says(5e9), 2e9, 5e9},
	} {
		if got := unpackedSize(tt.file, tt.size); got != tt.want {
			t.Errorf("%s: %d bytes, want %d", what, got, tt.want)
		}
	}
}

// No record delays a load for longer than its backoff, even if the clock was far ahead.
func FuzzKeptLoads(f *testing.F) {
	now := time.Date(2026, 12, 25, 12, 0, 0, 0, time.UTC)
	f.Add(peers.Encode(loadRecord{Digest: "a", At: now.Add(-time.Minute), Ours: true}))
	f.Add(peers.Encode(loadRecord{Digest: "a", At: now.AddDate(1, 0, 0)}))
	f.Add(peers.Encode(loadRecord{Failure: loadFailure{Digest: "b", At: now.AddDate(1, 0, 0), Backoff: time.Hour}}))
	f.Fuzz(func(t *testing.T, b []byte) {
		r, err := decodeLoad(b)
		if next := r.nextAttempt("b", now); err == nil && !next.IsZero() && next.Sub(now)-time.Minute > max(minLoadInterval, r.Failure.Backoff) {
			t.Errorf("%q waits until %s", b, next)
		}
		if n := unpackedSize(bytes.NewReader(b), int64(len(b))); n < 0 {
			t.Errorf("%q unpacks to %d bytes", b, n)
		}
	})
}
