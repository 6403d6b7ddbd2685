package site

import (
	"bytes"
	"io"
	"strconv"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
	"github.com/dockchains/dockchain/node/traffic/transfers"
)

type checkRecorder struct {
	blobs.Monitor
	scheduled atomic.Bool
}

func (r *checkRecorder) CheckLater(digest.Digest) { r.scheduled.Store(true) }

// newHolder returns the holder of a large blob, its checks, and a neighbour's Want for that blob.
func newHolder(t *testing.T) (*simulatedNode, *checkRecorder, *Want) {
	v, checks := newSimulation(t, 1, 2, minReceiptSize), new(checkRecorder)
	holder := v.all[v.ids()[0]]
	deps := holder.site.deps
	deps.Blobs.SetMonitor(checks)
	if err := deps.Blobs.Put(t.Context(), v.blob.Digest, v.blob.Size, bytes.NewReader(v.data)); err != nil {
		t.Fatal(err)
	}
	_ = deps.Transfers.Origins.Add(v.blob.Digest, publicOrigin)
	return holder, checks, v.all[v.ids()[1]].site.Want(v.blob, termsWith(nil), nil)
}

// readAndCut requests the whole blob, and closes the stream after its first bytes.
func readAndCut(t *testing.T, w *Want, from peer.ID) *NeighbourReader {
	p, _, err := w.openFrom(t.Context(), from, blobfetch.Range{To: w.blob.Size}, false)
	if p == nil {
		t.Fatalf("the blob was not served: %v", err)
	}
	defer p.Close()
	if _, err := io.CopyN(io.Discard, p, 1000); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestSenderChecksBlobOnlyAfterWrongBytes(t *testing.T) {
	t.Parallel()
	for verdict, want := range map[blobfetch.Verdict]bool{
		blobfetch.Honest: false, blobfetch.Slow: false, blobfetch.Suspect: true, blobfetch.Corrupt: true,
	} {
		synctest.Test(t, func(t *testing.T) {
			holder, checks, w := newHolder(t)
			finder := &Finder{SourceHooks: transfers.SourceHooks{Note: func(string) {}}, Want: w}
			source := &neighbourSource{finder: finder, peer: holder.id, latest: readAndCut(t, w, holder.id)}
			synctest.Wait()
			for i := range maxDownloaders { // a busy holder hears the verdict too
				holder.site.acquireUploadSlot(w.blob.Digest, peer.ID(strconv.Itoa(i)))
			}
			source.Report(verdict)
			synctest.Wait()
			if got := checks.scheduled.Load(); got != want {
				t.Errorf("verdict %d: sender checks: %t, want %t", verdict, got, want)
			}
		})
	}
}

// A request for a kept copy names no end.
func TestSenderChecksBlobUnlessConfirmed(t *testing.T) {
	t.Parallel()
	for _, verified := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			holder, checks, w := newHolder(t)
			p, _, err := w.openStream(t.Context(), holder.id, downloadRequest{Digest: w.blob.Digest})
			if p == nil {
				t.Fatalf("the blob was not served: %v", err)
			}
			if _, err := io.Copy(io.Discard, p); err != nil {
				t.Fatal(err)
			}
			p.verified = verified
			p.Close()
			synctest.Wait()
			if got := checks.scheduled.Load(); got == verified {
				t.Errorf("downloader verified: %t, sender checks: %t", verified, got)
			}
		})
	}
}
