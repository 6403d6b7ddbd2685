package lazypull

import (
	"bufio"
	"bytes"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
	"github.com/dockchains/dockchain/node/store/blobs"
)

// A realHolder is a Starter with the real indexer, and a member's stream to it.
type realHolder struct {
	upstreamCache
	memberGate
	*stream
	t       *testing.T
	id      peer.ID
	starter *Starter
	seeder  seedtest.Services
	blobs   *blobs.Store
	denies  atomic.Bool
}

func newRealHolder(t *testing.T) *realHolder {
	stores := seedtest.OpenLogs(t)
	h := &realHolder{t: t, blobs: stores.Blobs}
	key, _, err := crypto.GenerateEd25519Key(nil)
	must(t, err)
	h.id, err = peer.IDFromPrivateKey(key)
	must(t, err)
	h.seeder = seedtest.NewSeeder(t, stores)
	deps := Deps{
		Store: new(kv.Mem), Blobs: h.blobs, Upstream: h, Site: h, Key: key,
		Content: h.seeder, Gates: h.seeder, Seeder: h.seeder, Indexer: h.seeder,
	}
	h.starter, err = New(Config{Site: true}, deps, authortest.DiscardLogger)
	must(t, err)
	h.stream = pipeTo(t, h.starter)
	return h
}

func pipeTo(t *testing.T, s *Starter) *stream {
	client, server := net.Pipe()
	var wg sync.WaitGroup
	wg.Go(func() { s.ServeStream("member", server) })
	t.Cleanup(func() { _ = client.Close(); wg.Wait() })
	return &stream{conn: client, r: bufio.NewReader(client), idleTimeout: time.Minute}
}

func (h *realHolder) MayServeMember(peer.ID, digest.Digest) bool { return !h.denies.Load() }

func (h *realHolder) OpenForMember(_ context.Context, _ peer.ID, d digest.Digest) (*os.File, error) {
	return h.blobs.Open(d)
}

func (h *realHolder) put(blob []byte) digest.Digest {
	d, err := h.seeder.PutBytes(h.t.Context(), blob)
	must(h.t, err)
	return d
}

func (h *realHolder) ask(kind byte, d digest.Digest, piece int) ([]byte, error) {
	must(h.t, h.send(request{kind, d, uint32(piece)}))
	return h.receive(pieceSize)
}

func (h *realHolder) claim(d digest.Digest) ([]byte, error) {
	for {
		must(h.t, h.send(requestClaim(d)))
		if signed, err := h.receiveClaim(); !errors.Is(err, errStillIndexing) {
			return signed, err
		}
	}
}

func zstdFrame(b []byte) []byte { return compressor().EncodeAll(b, nil) }

func TestHolderServesEveryFormat(t *testing.T) {
	t.Parallel()
	h, want := newRealHolder(t), newTestLayer(t, "app")
	head, tail, skippable := want.tar[:pieceSize+7], want.tar[pieceSize+7:], []byte("\x50\x2a\x4d\x18\x01\x00\x00\x00x")
	for name, blob := range map[string][]byte{
		"tar":          want.tar,
		"gzip":         gzipped(t, want.tar),
		"eStargz":      slices.Concat(gzipped(t, head), gzipped(t, tail), gzipped(t, nil)),
		"zstd":         zstdFrame(want.tar),
		"zstd:chunked": slices.Concat(skippable, zstdFrame(head), zstdFrame(tail), skippable),
	} {
		d := h.put(blob)
		local := layer{Mount: api.Mount{Digest: d.String(), Size: int64(len(blob))}, diffID: want.diffID()}
		claimed, other := local, local
		signed, err := h.claim(d)
		must(t, errors.Join(err, claimed.applyClaim(signed, h.id), h.starter.describeLocal(t.Context(), &local)))
		if claimed.Mount != local.Mount || local.Pieces != want.infohash() || blobOf(local.Mount) != d {
			t.Errorf("%s: claimed %+v, local %+v", name, claimed.Mount, local.Mount)
		}
		other.diffID = digest.FromString("other")
		if other.applyClaim(signed, h.id) == nil || h.starter.describeLocal(t.Context(), &other) == nil {
			t.Errorf("%s: another diff ID is accepted", name)
		}
		for kind, want := range map[byte][]byte{opInfo: want.info, opIndex: want.index} {
			if got, err := h.ask(kind, d, 0); !bytes.Equal(got, want) {
				t.Errorf("%s: wrong response to %c: %v", name, kind, err)
			}
		}
		for i, want := range slices.Backward(slices.Collect(slices.Chunk(want.tar, pieceSize))) {
			if got, err := h.ask(opPiece, d, i); !bytes.Equal(got, want) {
				t.Errorf("%s: wrong piece %d: %v", name, i, err)
			}
		}
		h.denies.Store(true)
		_, pieceErr := h.ask(opPiece, d, 0)
		if _, err := h.claim(d); !errors.Is(err, errNotAvailable) || !errors.Is(pieceErr, errNotAvailable) {
			t.Errorf("%s: after the member lost access: %v, %v", name, err, pieceErr)
		}
		h.denies.Store(false)
	}
}

// A receiver could not unpack most of these, and would ban the holder.
func TestHolderClaimsNoBadLayer(t *testing.T) {
	t.Parallel()
	h, tar := newRealHolder(t), newTestLayer(t, "app").tar
	wrongCRC, frame := gzipped(t, tar), zstdFrame(tar)
	wrongCRC[len(wrongCRC)-8]++
	for name, blob := range map[string][]byte{
		"text":            []byte("no tar"),
		"wrong checksum":  wrongCRC,
		"magic file name": gzipped(t, newTestLayer(t, "P*M\x18").tar),
		"cut zstd":        frame[:len(frame)-1],
		"trailing bytes":  slices.Concat(frame, []byte("trailing")),
		"64 MiB window":   slices.Concat(frame, []byte("\x28\xb5\x2f\xfd\x00\x80\x01\x00\x00")),
	} {
		if _, err := h.claim(h.put(blob)); !errors.Is(err, errUnmountable) || len(h.seeder.SeekableCopies()) > 0 {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestSeekableCopy(t *testing.T) {
	t.Parallel()
	h := newRealHolder(t)
	d := h.put(zstdFrame(newTestLayer(t, "app").tar))
	size := h.blobs.Usage().Used()
	for _, quota := range []int64{size, 2 * size} { // too little to begin, and to finish
		h.blobs.SetLimits(blobs.Limits{Quota: quota}, nil)
		if _, err := h.claim(d); !errors.Is(err, errNoSpaceForCopy) || h.blobs.Usage().Used() != size {
			t.Fatalf("quota %d: %v, %+v", quota, err, h.blobs.Usage())
		}
		h.starter.server.dropMetadata(d)
	}
	h.blobs.SetLimits(blobs.Limits{}, nil)
	_, err := h.claim(d)
	must(t, errors.Join(err, h.blobs.Delete(h.seeder.SeekableCopies()[d])))
	_, err = h.ask(opPiece, d, 1)
	if h.seeder.PruneTars(); err != nil || h.blobs.Usage().Blobs != 2 {
		t.Fatalf("after an eviction: %v, %+v", err, h.blobs.Usage())
	}
	must(t, h.blobs.Delete(d))
	if h.seeder.PruneTars(); h.blobs.Usage().Used() > 0 || len(h.seeder.SeekableCopies()) > 0 {
		t.Errorf("the copy outlasts its layer: %+v", h.blobs.Usage())
	}
}

// To a slowIndexer, all layers but one are large, and take for ever.
type slowIndexer struct {
	indexer
	tiny digest.Digest
}

func (s slowIndexer) CompressionOf(d digest.Digest) (layerindex.Compression, int64, error) {
	if d == s.tiny {
		return layerindex.Gzip, 1, nil
	}
	return layerindex.Gzip, 1 << 30, nil
}

func (s slowIndexer) TarOf(ctx context.Context, d digest.Digest) (*seed.Tar, error) {
	if d == s.tiny {
		return s.indexer.TarOf(ctx, d)
	}
	<-ctx.Done()
	return nil, ctx.Err()
}

func TestClaimRefusals(t *testing.T) {
	t.Parallel()
	runCase(t, "pipelined", func(t *testing.T, f *fixture) {
		f.inSite().start()
		tiny, deps := digest.FromBytes(f.layer.blob), f.nodes[0].starter.deps
		deps.Indexer = slowIndexer{deps.Indexer, tiny}
		holder, err := New(f.cfg, deps, authortest.DiscardLogger)
		must(t, err)
		defer holder.stop()
		c, began := pipeTo(t, holder), time.Now()
		for i := range 15 {
			must(t, c.send(requestClaim(digest.FromString(fmt.Sprint(i)))))
		}
		must(t, c.send(requestClaim(tiny)))
		for range 15 {
			if _, err := c.receiveClaim(); !errors.Is(err, errStillIndexing) {
				t.Fatal(err)
			}
		}
		if _, err := c.receiveClaim(); err != nil || time.Since(began) != claimTimeout {
			t.Errorf("the tiny layer, after %v: %v", time.Since(began), err)
		}
	})
	for strangers, want := range map[bool]error{false: errSiteOff, true: errNotAvailable} {
		runCase(t, "setting off", func(t *testing.T, f *fixture) {
			f.inSite()
			f.cfg.Site, f.strangers = false, strangers
			f.start()
			c := pipeTo(t, f.nodes[0].starter)
			must(t, c.send(requestClaim(digest.FromBytes(f.layer.blob))))
			if _, err := c.receiveClaim(); !errors.Is(err, want) {
				t.Errorf("%v, want %v", err, want)
			}
		})
	}
}

func TestClaimedPiecesStayOutOfTheDownload(t *testing.T) {
	t.Parallel()
	for _, lies := range []bool{false, true} {
		runCase(t, fmt.Sprint("lies=", lies), func(t *testing.T, f *fixture) {
			f.inSite()
			if f.layer.blob = f.layer.tar; lies {
				f.forgePiece(2 * pieceSize)
			}
			n := f.start()
			m, err := n.mountChain("r.example/app")
			must(t, errors.Join(err, n.read(0)))
			n.restart()
			src, err := n.starter.MountSource(t.Context(), m.ID)
			if err != nil || isMissing(src.Partial) || !isMissing(n.blobs.Partial(blobOf(m))) {
				t.Fatalf("the piece is not only in %s: %v", src.Partial, err)
			}
			advance(headStart)
			n.finishFetch(nil)
			advance(time.Second)
			got, _ := n.starter.Mounts(t.Context())
			if f.nodes[0].banned.Load() != lies || lies && got.FalseClaims[0].Digest != m.Digest ||
				!lies && got.Layers[0].State != api.MountWhole || !isMissing(src.Partial) || isMissing(src.Blob) {
				t.Errorf("mounts: %+v", got)
			}
		})
	}
}
