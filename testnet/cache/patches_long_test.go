//go:build long

package cache

import (
	"bytes"
	"errors"
	"io"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image/patch"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/sim"
	"github.com/dockchains/dockchain/testnet/internal/world"
)

func TestHolderMakesPatchOnRequest(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		first, _ := x.release(1)
		holder, user := x.w.Site(1, world.NoSecret)[0], x.slowUser(first)
		second, img := x.release(2)
		x.fetch(holder, second)
		x.fetch(holder, first)
		x.laptop.Stop()
		x.server.Stop()
		time.Sleep(time.Minute)
		if n := patchesMade(holder); n > 0 {
			t.Errorf("a mere holder has made %d patches in advance", n)
		}
		x.wantCost(user, second, img, 0, smallUpdate)
	})
}

func TestBadPatchCostsOnlyTime(t *testing.T) {
	for name, spoil := range map[string]func(x *team, user *world.Member, base, img *world.Image){
		"damaged base": func(_ *team, user *world.Member, base, _ *world.Image) {
			user.Corrupt(fixture.LargestBlob(base.Layout))
		},
		"another layer's patch": func(x *team, _ *world.Member, base, img *world.Image) {
			layer := func(version byte) *io.SectionReader {
				b := gzipLayers(program(1, version)).Blobs[0].Data
				return io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b)))
			}
			var other bytes.Buffer
			x.must(nil, patch.Make(x.t.Context(), patch.Workspace{Dir: x.t.TempDir()}, &other, layer(1), layer(9)))
			x.server.Stop()
			path := patchFiles(x.server, img)[0]
			renamed := path[:strings.LastIndexByte(path, '-')+1] + digest.FromBytes(other.Bytes()).Encoded()
			x.must(nil, errors.Join(os.Remove(path), os.WriteFile(renamed, other.Bytes(), 0o600)))
			x.server.Start()
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newTeam(t)
				first, base := x.release(1)
				user := x.slowUser(first)
				second, img := x.release(2)
				x.laptop.Stop()
				spoil(x, user, base, img)
				x.wantCost(user, second, img, programSize, 3*programSize/2)
				if tried, kept := user.Logged("tried to restore a layer"), patchFiles(user, img); len(tried) != 1 || len(kept) > 0 {
					t.Errorf("it has tried %q, and kept %q", tried, kept)
				}
			})
		})
	}
}

// A layer that joins two earlier ones has a patch of half its size, and a much smaller list.
func TestListBeatsLargePatch(t *testing.T) {
	sim.Run(t, func(t *sim.T) {
		x := newTeam(t)
		parts := [][]byte{program(1, 1), program(2, 1)}
		user := x.slowUser(x.publish(x.laptop, "app:1", x.w.Load(gzipLayers(parts...).Lay(t))))
		img := x.w.Load(gzipLayers(slices.Concat(parts...)).Lay(t))
		second := x.publish(x.laptop, "app:2", img)
		awaitPatch(t, x.server, img)
		x.wantCost(user, second, img, 0, programSize/3)
	})
}

func TestThreatPatchRevealsWithdrawnRelease(t *testing.T) {
	for name, withdraw := range map[string]func(x *team, base *world.Image){
		"revoked": func(x *team, base *world.Image) {
			x.publish(x.laptop, "other:1", base) // so strangers may still read it
			x.must(x.laptop.API().Revoke(x.t.Context(), api.RevokeRequest{Target: "me/app:1"}))
		},
		"blocked": func(x *team, base *world.Image) {
			x.must(x.server.API().Block(x.t.Context(), api.BlockRequest{Target: base.Root.Digest.String(), Reason: "spam"}))
		},
	} {
		t.Run(name, func(t *testing.T) {
			sim.Run(t, func(t *sim.T) {
				x := newTeam(t)
				x.server.Follow(x.laptop, "other:*")
				first, base := x.release(1)
				stranger := x.slowUser(first)
				_, img := x.release(2)
				want := func(author, repo string, isAllowed bool) {
					t.Helper()
					if isOffered, isSent := getsPatch(t, stranger, x.server, author, repo, base, img); isOffered != isAllowed || isSent != isAllowed {
						t.Errorf("for %q and %q, the patch is offered: %v, and sent: %v", author, repo, isOffered, isSent)
					}
				}
				want(x.laptop.Author(), "app", true)
				want(x.laptop.Author(), "other", false)
				want("", "registry.example/app", false)
				withdraw(x, base)
				want(x.laptop.Author(), "app", false)
			})
		})
	}
}
