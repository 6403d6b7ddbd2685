package journal

import (
	"bytes"
	"encoding/json"
	"math"
	"testing"
)

// Arbitrary file contents cause no panic, and accepted contents round-trip.
func FuzzFiles(f *testing.F) {
	records, err := encodeRecords(events(0, 300))
	if err != nil {
		f.Fatal(err)
	}
	var file []byte
	for i, r := range records {
		r.startsBatch = i%100 == 0
		file = r.appendTo(file)
	}
	f.Add(file[:1000])
	f.Add(scan(0, file, 0).encodeBlocks())
	f.Add([]byte(`{"before":256,"pieces":[{"level":8,"n":0,"hash":"CsUYapGGPo4dkMgIAUqom/Xajj7h2fB2MPA3j2jxq2I="}]}`))
	f.Add([]byte("5577006791947779410"))
	f.Add([]byte(`[{"key":"w+1+2","size":3,"time":"2026-12-21T14:00:00Z","note":"x\n\n— x AAAAAAAA\n"}]`))
	f.Add(records[0].leaf)
	f.Fuzz(func(t *testing.T, b []byte) {
		for _, sure := range []uint64{0, 300, math.MaxUint64} {
			if s := scan(256, b, sure); s.end > int64(len(b)) || s.next() < 256 {
				t.Errorf("%d entries in %d bytes of %d", s.next()-256, s.end, len(b))
			}
		}
		if s, err := decodeBlocks(b); err == nil && !bytes.Equal(s.encodeBlocks(), b) {
			t.Errorf("%x is written as %x", b, s.encodeBlocks())
		}
		if r, err := decodeRemoval(b); err == nil {
			if _, err := json.Marshal(r); err != nil {
				t.Error(err)
			}
		}
		if n, err := ParseNumber(string(b)); err == nil && n == 0 {
			t.Error("a journal has no number")
		}
		if by, err := decodeCosigned(b); err == nil && len(by) > maxWitnesses {
			t.Errorf("%d witnesses", len(by))
		}
		_, _ = DecodeEntry(b)
	})
}
