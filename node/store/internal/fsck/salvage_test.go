package fsck

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"github.com/klauspost/compress/s2"

	"github.com/dockchains/dockchain/node/store/loss"
)

const testKeys = 30

var compressions = []options.CompressionType{options.Snappy, options.None}

func testKey(i int) string { return fmt.Sprintf("key/%03d", i) }

func testTable(compression options.CompressionType) []byte {
	b := table.NewTableBuilder(table.Options{TableSize: 1 << 16, BlockSize: 256, BloomFalsePositive: 0.01, Compression: compression})
	defer b.Close()
	for i := range testKeys {
		b.Add(y.KeyWithTs([]byte(testKey(i)), 1), y.ValueStruct{Value: []byte(testKey(i))}, 0)
	}
	return bytes.Clone(b.Finish())
}

// salvageTable returns how many records survive, and checks that the gaps have all others.
func salvageTable(t *testing.T, dir string, data []byte) (survivors int, gaps []loss.Gap) {
	if err := os.WriteFile(table.NewFilename(1, dir), data, 0o600); err != nil {
		t.Fatal(err)
	}
	s, err := Survey(dir, 0, "")
	if err != nil {
		t.Fatal(err)
	}
	defer s.Close()
	found := map[string]bool{}
	err = s.Walk(func(r Record) error {
		found[r.Key] = string(r.Value) == r.Key
		return nil
	})
	for i := range testKeys {
		if key := testKey(i); err != nil || !found[key] && !(loss.Set{Gaps: s.Gaps()}).MayHave(key) {
			t.Fatalf("%s is silently lost: %v", key, err)
		}
	}
	return len(found), s.Gaps()
}

func TestFlippedBitCostsNothing(t *testing.T) {
	for _, compression := range compressions {
		data, dir := testTable(compression), t.TempDir()
		for i := len(data) - 1; i >= 0; i -= 1 + min((len(data)-i)/20, 10) { // all of the footer
			data[i] ^= 1 << (i % 8)
			if n, gaps := salvageTable(t, dir, data); n != testKeys || len(gaps) > 0 {
				t.Errorf("compression %d: a flip at %d of %d leaves %d records, and the gaps %v", compression, i, len(data), n, gaps)
			}
			data[i] ^= 1 << (i % 8)
		}
	}
}

func TestBlocksAreFoundWithoutIndex(t *testing.T) {
	for _, compression := range compressions {
		data := testTable(compression)
		_, indexStart := findIndex(data)
		first := len(readBlock(data[:blockLength(data)]))
		clear(data[:20])
		if n, _ := salvageTable(t, t.TempDir(), data[:indexStart]); first == 0 || n != testKeys-first {
			t.Errorf("compression %d: %d of %d records survive, but the damaged block has %d", compression, n, testKeys, first)
		}
	}
}

func TestMissingTableLiesBetweenItsSiblings(t *testing.T) {
	missing := &tableSurvey{gap: gap{Gap: loss.Everything(), level: 6}}
	missing.excludeSiblings([]*tableSurvey{
		{gap: gap{level: 6}, entries: 2, first: "b", last: "d"},
		{gap: gap{level: 6}, entries: 2, first: "m", last: "p"},
		{gap: gap{level: 5}, entries: 2, first: "a", last: "z"},
	})
	for _, key := range strings.Fields("a b c d d1 lz m p q") {
		if want := !strings.Contains("bcdmp", key); missing.MayHave(key) != want {
			t.Errorf("%s: want %v", key, want)
		}
	}
}

func FuzzSalvageTable(f *testing.F) {
	fuzzSalvage(f, testTable(options.Snappy))
}

func FuzzSalvagePlainTable(f *testing.F) {
	fuzzSalvage(f, testTable(options.None))
}

func fuzzSalvage(f *testing.F, intact []byte) {
	for at := 0; at < len(intact); at += 70 {
		f.Add(uint16(at), make([]byte, at%90), uint16(at%3*150))
	}
	f.Fuzz(func(t *testing.T, at uint16, garbage []byte, cut uint16) {
		data := bytes.Clone(intact)
		copy(data[int(at)%len(data):], garbage)
		salvageTable(t, t.TempDir(), data[:max(len(data)-int(cut), 0)])
	})
}

func FuzzSnappyLength(f *testing.F) {
	f.Add(bytes.Repeat(testTable(options.Snappy), 5))
	f.Add([]byte("a"))
	f.Fuzz(func(t *testing.T, data []byte) {
		if n := snappyLength(data); n > len(data) {
			t.Errorf("a block of %d bytes in %d", n, len(data))
		}
		block := s2.EncodeSnappy(nil, data)
		if got := snappyLength(slices.Concat(block, data)); got != len(block) && len(data) > 0 && len(data) <= maxBlock {
			t.Errorf("got %d, want %d", got, len(block))
		}
	})
}
