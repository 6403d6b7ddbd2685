package lazypull

import (
	"bytes"
	"context"
	"io"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/inflate/gzipat"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/blobfetch"
)

func (u fakeUpstream) OpenMounted(
	_ context.Context, _ access.Requester, _ string, _ digest.Digest, want blobfetch.Urgent,
) (io.ReadCloser, error) {
	if u.f.download == nil {
		return nil, access.ErrWithheld
	}
	return io.NopCloser(bytes.NewReader(u.f.download[want.From:want.To])), nil
}

func (fakeSeeder) AdoptTar(context.Context, digest.Digest, *seed.Tar, []byte) error { return nil }
func (fakeSeeder) ForgetAdopted(digest.Digest) bool                                 { return false }

// Pieces come from the download, and from the holder only if that fails. Only the holder's may be relayed.
func TestWayOfAPiece(t *testing.T) {
	t.Parallel()
	tar := newTestLayer(t, "app").tar
	for name, tt := range map[string]struct {
		download   []byte
		fromHolder bool
	}{
		"right bytes": {tar, false},
		"wrong bytes": {make([]byte, len(tar)), true},
		"withheld":    {nil, true},
	} {
		runCase(t, name, func(t *testing.T, f *fixture) {
			f.inSite()
			f.layer.blob, f.download, f.relays = tar, tt.download, true
			n := f.start()
			m, err := n.mountChain("r.example/app")
			must(t, err)
			must(t, n.read(0))
			synctest.Wait()
			if sent := f.nodes[0].piecesSent.Load(); !n.hasPiece(0) || (sent > 0) != tt.fromHolder {
				t.Errorf("the holder sent %d pieces; stored: %t", sent, n.hasPiece(0))
			}
			if _, err := n.starter.relayPiece("member", blobOf(m), 0); (err == nil) != tt.fromHolder {
				t.Errorf("relaying: %v", err)
			}
		})
	}
}

func TestCrowdRelaysItsFirstPieces(t *testing.T) {
	t.Parallel()
	runCase(t, "two machines", func(t *testing.T, f *fixture) {
		f.inSite().layer = layerWith(t, "app", make([]byte, 2*crowdShare*pieceSize))
		f.download = f.layer.blob
		for i, n := range []*testNode{f.start(), f.addNode()} {
			_, err := n.mountChain("r.example/app")
			must(t, err)
			for piece := range 2 * crowdShare {
				must(t, n.read(piece))
			}
			if sent := f.nodes[0].piecesSent.Load(); sent != int64(2*i) {
				t.Errorf("machine %d got %d pieces beside the download", i, sent)
			}
		}
	})
}

func FuzzDecodePoints(f *testing.F) {
	m := api.Mount{Packed: "gzip", PackedSize: 1 << 30, Size: 2 << 30}
	points := append([]byte{0}, gzipat.Map{Points: gzipat.Checkpoints{{}, {Out: 1 << 23, In: 1 << 22, Length: 1}}}.Encode()...)
	f.Add(points)
	f.Add(appendResponse(appendResponse(nil, points), []byte{0, 0, 0, 1, 'x'}))
	f.Fuzz(func(t *testing.T, b []byte) {
		sent, _ := decodePoints(b, m)
		for _, r := range []*resumePoints{sent, readRecords(bytes.NewReader(b), m)} {
			if r == nil {
				continue
			}
			if _, ok := r.window(0); !ok || len(r.anchors) > maxAnchors {
				t.Errorf("points: %+v", r)
			}
		}
	})
}

func TestOnlyAnotherPeersStartMakesACrowd(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		ps, q := newPieceServer(nil), request{kind: opPoints, digest: digest.FromString("layer")}
		if flag := ps.recordStart("first", q); flag != 0 || ps.hasOtherStart("first", q.digest) {
			t.Error("a single peer is a crowd")
		}
		if flag := ps.recordStart("second", q); flag != isCrowded || !ps.hasOtherStart("first", q.digest) {
			t.Error("one of two peers does not learn of the other")
		}
		time.Sleep(busyHolderDelay)
		if ps.hasOtherStart("first", q.digest) {
			t.Error("the crowd does not end")
		}
	})
}
