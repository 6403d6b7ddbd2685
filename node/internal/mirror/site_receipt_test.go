package mirror

import (
	"bytes"
	"io"
	"net"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/blobs"
	"github.com/dockchains/dockchain/node/internal/blobfetch"
)

type checkRecorder struct {
	blobs.Monitor
	scheduled atomic.Bool
}

func (r *checkRecorder) CheckLater(digest.Digest) { r.scheduled.Store(true) }

func TestSenderChecksBlobUnlessConfirmed(t *testing.T) {
	t.Parallel()
	for _, verified := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			v := newVillage(t, 1, 2, minReceiptSize)
			sender, downloader := v.all[v.ids()[0]].site, v.all[v.ids()[1]].site
			var checks checkRecorder
			sender.deps.Blobs.SetMonitor(&checks)
			if err := sender.deps.Blobs.Put(t.Context(), v.blob.Digest, v.blob.Size, bytes.NewReader(v.data)); err != nil {
				t.Fatal(err)
			}
			_ = sender.deps.Transfers.Origins.Add(v.blob.Digest, publicOrigin)

			w := downloader.Want(v.blob, termsWith(nil), nil)
			p, _, err := w.openFrom(t.Context(), v.ids()[0], blobfetch.Range{To: v.blob.Size}, false)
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

func TestReceiptToOlderNode(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		downloader, sender := net.Pipe()
		go closeWithReceipt(downloader)
		if _, err := io.Copy(io.Discard, sender); err != nil { // ends only when the downloader closes
			t.Error(err)
		}
	})
}
