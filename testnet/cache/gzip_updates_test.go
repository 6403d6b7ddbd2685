package cache

import (
	"archive/tar"
	"bytes"
	"compress/gzip"
	"errors"
	"io"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/node/api"
	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

// gzipImage returns an image with a gzip layer of 2.4 MB, in which these of 30 files have changed.
func (x *team) gzipImage(seed uint64, changed ...int) *world.Image {
	spec := fixture.VersionedImage(x.t, seed, changed...)
	tar := spec.Blobs[0].Data[:30*80_896]
	for _, i := range changed {
		tar[(i+1)*80_896+1000]++ // a short range is missing too
	}
	var b bytes.Buffer
	w, _ := gzip.NewWriterLevel(&b, gzip.BestSpeed)
	_, err := w.Write(tar)
	x.must(nil, errors.Join(err, w.Close()))
	spec.Blobs[0] = testnet.Blob{MediaType: ocispec.MediaTypeImageLayerGzip, Data: b.Bytes(), DiffID: digest.FromBytes(tar)}
	return x.w.Registry.PushImage("org/source:1", spec)
}

func (x *team) fetch(m *world.Member, p *world.Publication) api.Fetched {
	x.t.Helper()
	got, err := m.API().Fetch(x.t.Context(), api.FetchRequest{Target: p.Magnet}, nil)
	x.must(nil, err)
	return got
}

func TestGzipUpdates(t *testing.T) {
	released := func(name string) func(*team, *world.Member, *world.Image) {
		return func(x *team, user *world.Member, base *world.Image) { x.fetch(user, x.publish(x.laptop, name, base)) }
	}
	for name, c := range map[string]struct {
		storeBase func(x *team, user *world.Member, base *world.Image)
		link      float64
		seed      uint64
		reuses    bool
	}{
		"slow link":        {released("app:1"), 1e6, 1, true},
		"thin link":        {released("app:1"), 8000, 1, true},
		"unrelated layer":  {released("app:1"), 1e6, 2, false},
		"thin, unrelated":  {released("app:1"), 16000, 2, false},
		"other repository": {released("other:1"), 1e6, 1, false},
		"revoked": {func(x *team, user *world.Member, base *world.Image) {
			released("app:1")(x, user, base)
			x.must(x.laptop.API().Revoke(x.t.Context(), api.RevokeRequest{Target: "me/app:1"}))
		}, 1e6, 1, false},
		"pushed or cached": {func(x *team, user *world.Member, base *world.Image) {
			x.server.Push("app:1", base)
			user.Pull(base.Name).WantImage(base)
		}, 1e6, 1, false},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newTeam(t)
				x.server.Follow(x.laptop, "other:*")
				user := x.w.Site(1, world.NoSecret)[0]
				c.storeBase(x, user, x.gzipImage(1))
				x.laptop.LimitLink(c.link)
				user.LimitLink(c.link)
				p := x.publish(x.laptop, "app:2", x.gzipImage(c.seed, 7))
				got := x.fetch(user, p)
				for way, n := range map[string][2]int64{
					"upload": {p.BytesSent, p.BytesReused}, "fetch": {got.BytesFromPeers, got.BytesFromDisk},
				} {
					if c.reuses && (n[0] > 400_000 || n[1] < 2_100_000) || !c.reuses && (n[0] > 2_520_000 || n[1] > 10_000) {
						t.Errorf("%s: %d bytes are sent, and %d reused", way, n[0], n[1])
					}
				}
				for _, m := range []*world.Member{x.laptop, x.server, user} {
					if dead := m.Node.Primary().Host.Stats().DeadConns; dead > 0 {
						t.Errorf("%s has closed %d working connections", m, dead)
					}
				}
			})
		})
	}
}

// The list of another layer with the same size yields wrong bytes.
func TestWrongGzipListCostsOnlyTime(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		user, base, img := x.w.Site(1, world.NoSecret)[0], x.gzipImage(1), x.gzipImage(1, 1, 15, 22, 27)
		x.fetch(user, x.publish(x.laptop, "app:1", base))
		x.laptop.LimitLink(1e6)
		user.LimitLink(1e6)
		second := x.gzipImage(1, 9)
		x.publish(x.laptop, "app:2", second)
		for _, m := range []*world.Member{x.laptop, x.server} {
			for _, dir := range []string{"gzip", "gzip-sketches"} {
				files, _ := filepath.Glob(filepath.Join(x.laptop.Config.Home, "chunks", dir, "*"+fixture.LargestBlob(second.Layout).Encoded()+"*"))
				content, err := os.ReadFile(strings.Join(files, ""))
				to := strings.NewReplacer(x.laptop.Config.Home, m.Config.Home,
					fixture.LargestBlob(second.Layout).Encoded(), fixture.LargestBlob(img.Layout).Encoded()).Replace(strings.Join(files, ""))
				x.must(nil, errors.Join(err, os.MkdirAll(filepath.Dir(to), 0o700), os.WriteFile(to, content, 0o600)))
			}
		}
		p := x.publish(x.laptop, "app:3", img)
		if got := x.fetch(user, p); p.BytesSent < 2_400_000 || got.BytesFromPeers < 900_000 {
			t.Errorf("the wrong list was not used: %d bytes up, %d down", p.BytesSent, got.BytesFromPeers)
		}
		user.Skopeo().Pull(p.Name).WantImage(img)
		if score := user.Node.Primary().Peers.PeerScore(x.server.Node.Primary().Host.ID()); score < 0 {
			t.Errorf("the holder's score is %v", score)
		}
	})
}

func TestGzipStreamNeedsARelease(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		stranger := x.w.Site(1, world.NoSecret)[0]
		x.fetch(stranger, x.publish(x.laptop, "app:0", x.image(100)))
		img := x.gzipImage(1)
		want := func(state string, isServed bool) {
			if ways := stranger.ProbePeer(x.server, img); slices.Contains(ways, world.GzipRange) != isServed {
				t.Errorf("a %s layer is served by %v", state, ways)
			}
		}
		x.server.Pull(img.Name).WantImage(img)
		x.server.Push("app:1", img)
		want("cached and pushed", false)
		x.publish(x.laptop, "app:1", img)
		want("released", true)
		x.must(x.server.API().Block(t.Context(), api.BlockRequest{Target: img.Root.Digest.String(), Reason: "spam"}))
		want("blocked", false)
	})
}

// The download of a layer with another size and other first files starts before the sketches are compared.
func TestLayerThatLooksUnrelated(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		publish := func(seed uint64, firstFile string, size int) *world.Publication {
			spec := fixture.VersionedImage(t, seed)
			var plain, packed bytes.Buffer
			x.must(nil, tar.NewWriter(&plain).WriteHeader(&tar.Header{Name: firstFile, Size: int64(size)}))
			x.must(io.CopyN(&plain, rand.NewChaCha8([32]byte{31: firstFile[0]}), int64(size)))
			plain.Write(spec.Blobs[0].Data)
			w, _ := gzip.NewWriterLevel(&packed, gzip.NoCompression)
			_, err := w.Write(plain.Bytes())
			x.must(nil, errors.Join(err, w.Close()))
			spec.Blobs[0] = testnet.Blob{
				MediaType: ocispec.MediaTypeImageLayerGzip,
				Data:      packed.Bytes(),
				DiffID:    digest.FromBytes(plain.Bytes()),
			}
			return x.publish(x.laptop, "app:"+firstFile, x.w.Registry.PushImage("org/source:1", spec))
		}
		user := x.w.Site(1, world.NoSecret)[0]
		user.LimitLink(8e6)
		x.fetch(user, publish(1, "a", 512))
		if got := x.fetch(user, publish(1, "b", 512<<10)); got.BytesFromPeers > 1_500_000 {
			t.Errorf("a related layer costs %d bytes", got.BytesFromPeers)
		}
		if got := x.fetch(user, publish(2, "c", 1<<20)); got.BytesFromPeers > 9_200_000 {
			t.Errorf("an unrelated layer costs %d bytes", got.BytesFromPeers)
		}
	})
}
