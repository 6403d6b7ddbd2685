package lazypull

import (
	"bytes"
	"io"
	"os"
	"slices"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
)

// Anybody can start the download of any digest. Its readers have passed their check, and sendfile reads even later.
func TestEarlyStartWritesToNoDownload(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"gzip", "uncompressed", "gzip, restarted"} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			if f.inSite(); name == "uncompressed" {
				f.layer.blob = f.layer.tar
			}
			n, tar := f.start(), f.layer.diffID()
			reversed := []byte(tar.Encoded())
			slices.Reverse(reversed)
			public := bytes.Repeat([]byte{'p'}, len(f.layer.tar))
			var relayed []*os.File
			for _, d := range []digest.Digest{tar, digest.Digest("sha256:" + string(reversed))} {
				must(t, os.WriteFile(n.blobs.Partial(d), public, 0o600))
				file, err := os.Open(n.blobs.Partial(d))
				must(t, err)
				defer file.Close()
				relayed = append(relayed, file)
			}
			wantUnchanged := func(step string) {
				for _, file := range relayed {
					if got, _ := io.ReadAll(io.NewSectionReader(file, 0, 1<<30)); !bytes.Equal(got, public) {
						t.Errorf("after %s, a download has bytes of the layer", step)
					}
				}
			}
			n.pullEach("r.example/app", f.layer)
			advance(0)
			must(t, n.starter.writePiece(n.starter.pending[tar], 1, f.layer.tar[pieceSize:][:pieceSize]))
			wantUnchanged("a read")
			if name == "gzip, restarted" {
				n.restart()
			}
			if !n.hasPiece(1) {
				t.Error("the mount service would not find the piece")
			}
			n.finishFetch(nil)
			advance(time.Second)
			wantUnchanged("unpacking")
			must(t, n.blobs.Verify(t.Context(), tar))
		})
	}
}

func TestDownloadWaitsForThePiecesOfAnEarlierRelease(t *testing.T) {
	t.Parallel()
	runCase(t, "gzip", func(t *testing.T, f *fixture) {
		n, tar := f.inSite().start(), f.layer.diffID()
		n.pullEach("r.example/app", f.layer)
		n.stop()
		for _, l := range n.starter.layers {
			l.SecretKey = ""
			must(t, n.starter.put(l))
		}
		n.restart()
		must(t, n.starter.writePiece(n.starter.pending[tar], 1, f.layer.tar[pieceSize:][:pieceSize]))
		if _, ok := n.starter.deps.BlobLock.TryLock(tar.String()); ok || n.piecesFile() != n.blobs.Partial(tar) {
			t.Fatalf("a download can start: %t; the pieces are in %s", ok, n.piecesFile())
		}
		n.finishFetch(nil)
		advance(time.Second)
		if _, ok := n.starter.deps.BlobLock.TryLock(tar.String()); !ok || !isMissing(n.blobs.Partial(tar)) {
			t.Errorf("the file of a complete layer is still there, or locked (%t)", !ok)
		}
	})
}
