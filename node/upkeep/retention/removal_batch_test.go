package retention

import (
	"bytes"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/peers"
)

// fillRandomly stores images that share layers, and returns names to remove. Some are repeated, unknown or invalid.
func (n *testNode) fillRandomly(seed uint64) (names []string) {
	rnd := rand.New(rand.NewPCG(seed, 0))
	known := []string{"", "a b", "alice/none:1", registryHost + "/org/none:1"}
	for i := range 8 {
		repo := []string{"alice/app", "me/app", registryHost + "/org/app", registryHost + "/org/tool"}[rnd.IntN(4)]
		layer := bytes.Repeat([]byte{1}, 1000+rnd.IntN(4))
		img := n.releaseLayer(fmt.Sprint(repo, ":", i), layer)
		n.check(n.store(n.t.Context(), img))
		known = append(known, img.name, img.name, img.Digest.String())
		conditions := []condition{pinned, shared, pushed, mounted, pulling}
		if img.Author != me { // the fakes have no log of this node's author
			conditions = append(conditions, followed)
		}
		if which := rnd.IntN(3 * len(conditions)); which < len(conditions) {
			conditions[which](n, img)
		}
		if rnd.IntN(3) == 0 {
			alias := fmt.Sprint(registryHost, "/org/app:alias", i)
			n.cacheAs(alias, img)
			known = append(known, alias, alias)
		}
		if img.Author == "" && rnd.IntN(3) == 0 {
			known = append(known, n.add(repo+":"+image.ReferrersTag(img.Digest)+".sig").name)
		}
	}
	advance(time.Millisecond)
	for range 20 {
		names = append(names, known[rnd.IntN(len(known))])
	}
	return names
}

// cacheAs records that a client has also pulled img as name.
func (n *testNode) cacheAs(name string, img *fakeImage) {
	repo, _, _ := strings.Cut(name, ":")
	rec := peers.Encode(pulled.TagRecord{Root: img.root(), Checked: time.Now()})
	n.check(n.upstream.Update(func(tx kv.Txn) error {
		return errors.Join(tx.Set(pulled.TagKey+name, rec), tx.Set(pulled.ImageKey+repo+"@"+img.Digest.String(), rec))
	}))
}

// remains describes the files, cache records, seeded images and pins of n.
func (n *testNode) remains() (all []string) {
	n.check(n.blobs.Walk(func(d digest.Digest, _ int64) error {
		all = append(all, d.String())
		return nil
	}))
	n.check(n.upstream.View(func(tx kv.Txn) error {
		all = slices.AppendSeq(all, kv.Keys(tx, "", ""))
		return tx.Err()
	}))
	slices.Sort(all)
	return append(all, fmt.Sprint("seeded", n.which(n.isSeeded), "pinned", n.which(n.isPinned)))
}

func describeRemoval(img api.RemovedImage, err error) string {
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%+v", img)
}

func TestRemoveAllEqualsRemovingOneByOne(t *testing.T) {
	t.Parallel()
	for seed := range uint64(60) {
		runNode(t, fmt.Sprint(seed), StorageConfig{}, func(t *testing.T, together *testNode) {
			alone, yes := newTestNode(t, StorageConfig{}), seed%3 > 0
			var got, want []string
			for _, name := range alone.fillRandomly(seed) {
				want = append(want, describeRemoval(alone.gc.Remove(t.Context(), api.RemoveRequest{Image: name, Yes: yes})))
			}
			names := together.fillRandomly(seed)
			for len(got) < len(names) {
				images, errs := together.gc.RemoveAll(t.Context(), api.RemoveAllRequest{Images: names[len(got):], Yes: yes})
				for i, err := range errs {
					got = append(got, describeRemoval(images[i], err))
					isLast := i == len(errs)-1
					if errors.Is(err, api.ErrKept) && !isLast {
						t.Errorf("RemoveAll went on after %q, which needs confirmation", names[len(got)-1])
					}
				}
			}
			if diff := cmp.Diff(append(want, alone.remains()...), append(got, together.remains()...)); diff != "" {
				t.Errorf("removing %q (-one by one +together):\n%s", names, diff)
			}
		})
	}
}

func TestRemoveAllBuildsTwoLiveSets(t *testing.T) {
	t.Parallel()
	runNode(t, "ten images", StorageConfig{}, func(t *testing.T, n *testNode) {
		req := api.RemoveAllRequest{Yes: true}
		for i := range 5 {
			req.Images = append(req.Images, n.add(fmt.Sprint(upstreamTag, i)).name, n.add(fmt.Sprint("me/app:", i)).name)
		}
		pinned(n, n.images[3])
		advance(time.Millisecond)
		sets := 0
		n.gc.deps.MustKeep = func() (map[digest.Digest]bool, error) {
			sets++
			return nil, nil
		}
		_, errs := n.gc.RemoveAll(t.Context(), req)
		n.check(errors.Join(errs...))
		expect(t, "images with a layer", n.which(n.hasLayer), nil)
		expect(t, "live sets", sets, 2)
	})
}
