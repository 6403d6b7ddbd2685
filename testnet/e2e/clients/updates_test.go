//go:build e2e

package clients

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

// oddTar is a tar as GNU tar writes it, of sparse files and of names that are not UTF-8. One of
// 60 files is another version.
func oddTar(t *testing.T, format string, changed int) []byte {
	t.Helper()
	dir := t.TempDir()
	for i := range 60 {
		data, of := make([]byte, 50_000), [32]byte{byte(i)}
		if i == changed {
			of[1] = 1
		}
		_, _ = rand.NewChaCha8(of).Read(data)
		f, err := os.Create(filepath.Join(dir, fmt.Sprintf("%02d-\xff\xfe\xe9", i)))
		if err != nil {
			t.Fatal(err)
		}
		_, err = f.Write(data)
		if i%10 == 0 { // more holes than its header has room for
			for at := int64(1); at < 12 && err == nil; at++ {
				_, err = f.WriteAt(data[:4096], at<<20)
			}
		}
		if err := errors.Join(err, f.Close()); err != nil {
			t.Fatal(err)
		}
	}
	out := filepath.Join(t.TempDir(), "layer.tar")
	tool.New(t, "tar").Must("--sparse", "--format="+format, "--sort=name", "--mtime=@0", "-C", dir, "-cf", out, ".")
	b, err := os.ReadFile(out)
	if err != nil {
		t.Fatal(err)
	}
	return b
}

// An update downloads only the changes, even for a tar with sparse files and unusual names.
func TestUpdateOfOddTars(t *testing.T) {
	t.Parallel()
	nodes := testnet.New(t, 2).Start().Connect()
	alice, bob := nodes.Node(0), nodes.Node(1)
	for _, format := range []string{"gnu", "posix"} {
		for _, changed := range []int{100, 30} {
			b := oddTar(t, format, changed)
			img := testnet.Image{Seed: 76, Blobs: []testnet.Blob{{MediaType: ocispec.MediaTypeImageLayer, Data: b}}}
			got := bob.Fetch(alice.Publish(format+":1", img).Magnet)
			if changed == 30 && got.BytesFromPeers > 300_000 {
				t.Errorf("%s: %d of %d bytes came from peers", format, got.BytesFromPeers, len(b))
			}
		}
	}
}
