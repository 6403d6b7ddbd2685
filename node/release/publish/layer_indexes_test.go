package publish

import (
	"bytes"
	"compress/gzip"
	"testing"

	"github.com/klauspost/compress/zstd"

	"github.com/dockchains/dockchain/node/release/seed/seedtest"
)

// emptyLayers returns an empty tar in each format.
func emptyLayers() map[string][]byte {
	tar := make([]byte, 1024)
	var b bytes.Buffer
	z := gzip.NewWriter(&b)
	_, _ = z.Write(tar) // into memory
	_ = z.Close()
	return map[string][]byte{
		"tar":          tar,
		"gzip":         b.Bytes(),
		"gzip streams": bytes.Repeat(b.Bytes(), 2),
		"zstd":         zstd.EncodeTo(nil, tar),
	}
}

func TestAuthorsSignIndexesOfTarAndGzip(t *testing.T) {
	t.Parallel()
	s := seedtest.NewSeeder(t, seedtest.OpenLogs(t))
	p := &Publisher{deps: PublisherDeps{Tars: s}}
	for name, layer := range emptyLayers() {
		d, err := s.PutBytes(t.Context(), layer)
		if err != nil {
			t.Fatal(err)
		}
		if _, _, err := p.indexLayer(t.Context(), d); (err == nil) != (name != "zstd") {
			t.Errorf("%s: %v", name, err)
		}
	}
}
