package backup

import (
	"bytes"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/ledger/ledgertest"
)

// BenchmarkBackup writes, encrypts and restores a backup of 10,000 images by 100 authors. If blobs are included, each
// image has three of 4 KiB.
func BenchmarkBackup(b *testing.B) {
	const images, ofEach = 10_000, 100
	s := sample(b)
	l := ledger.New(s.Store.Ledgers(), "public")
	var g errgroup.Group
	for i := range images / ofEach {
		g.Go(func() error {
			key, err := ledger.GenerateKey(rand.Reader)
			if err != nil {
				return err
			}
			id, err := l.Incept(b.Context(), ledger.Inception{Network: "public", Keys: []ledger.PublicKey{key.Public()}, Threshold: 1, Next: []string{key.Public().Fingerprint()}, NextThreshold: 1}, key)
			for k := i * ofEach; k < (i+1)*ofEach && err == nil; k++ {
				_, err = ledgertest.AppendRelease(b.Context(), l, id, key, ledgertest.Release("app", fmt.Sprint("1.", k), k))
			}
			return err
		})
	}
	if err := g.Wait(); err != nil {
		b.Fatal(err)
	}
	for n := range 3 * images {
		content := bytes.Repeat([]byte(fmt.Sprintf("%07d\n", n)), 512)
		path := filepath.Join(s.Home, "blobs", "sha256", fmt.Sprintf("%x", sha256.Sum256(content)))
		if err := os.WriteFile(path, content, 0o400); err != nil {
			b.Fatal(err)
		}
	}
	for _, withFiles := range []bool{false, true} {
		s.About.Images = withFiles
		var file bytes.Buffer
		b.Run(fmt.Sprintf("write/files=%v", withFiles), func(b *testing.B) {
			for b.Loop() {
				file.Reset()
				w, err := SealWith(&file, "a passphrase", Work)
				if err == nil {
					err = errors.Join(Write(b.Context(), w, s), w.Close())
				}
				if err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(file.Len())/1e6, "MB")
		})
		b.Run(fmt.Sprintf("read/files=%v", withFiles), func(b *testing.B) {
			for b.Loop() {
				r, err := Unseal(bytes.NewReader(file.Bytes()), "a passphrase")
				if err == nil {
					_, err = Unpack(b.Context(), r, b.TempDir(), quiet())
				}
				if err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
