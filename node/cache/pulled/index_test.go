package pulled

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"slices"
	"sync"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/author/authorlog/authorlogtest"
	"github.com/dockchains/dockchain/node/author/authortest"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed/seedtest"
)

const indexRepo = "registry.example/org/app"

// indexFixture builds documents, and stores them only when they are pulled.
type indexFixture struct {
	*Index
	t    *testing.T
	docs image.Documents
}

func newIndexFixture(t *testing.T) indexFixture {
	t.Parallel()
	l := authorlogtest.Open(t, authortest.OpenStores(t), authorlogtest.Config{})
	log := authortest.DiscardLogger
	seeder := seedtest.NewSeeder(t, l)
	index := NewIndex(Deps{
		Store:       l.Store,
		Blobs:       l.Blobs,
		Blocks:      l.Validator.Blocks,
		Content:     seeder.Content,
		Gates:       seeder.Gates,
		LocalImages: seeder.LocalImages,
	}, log)
	return indexFixture{index, t, image.Documents{}}
}

func (f indexFixture) must(err error) {
	f.t.Helper()
	if err != nil {
		f.t.Fatal(err)
	}
}

func (f indexFixture) document(mediaType string, fields map[string]any) image.Descriptor {
	fields["schemaVersion"], fields["annotations"] = 2, map[string]string{"n": fmt.Sprint(len(f.docs))}
	b, err := json.Marshal(fields)
	f.must(err)
	f.docs[digest.FromBytes(b)] = b
	return image.Descriptor{MediaType: mediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
}

func (indexFixture) blob(size int64) image.Descriptor {
	d := digest.FromString(fmt.Sprint(size))
	return image.Descriptor{MediaType: ocispec.MediaTypeImageConfig, Digest: d, Size: size}
}

func (f indexFixture) manifest(config image.Descriptor, layers ...image.Descriptor) image.Descriptor {
	return f.document(ocispec.MediaTypeImageManifest, map[string]any{"config": config, "layers": layers})
}

func (f indexFixture) index(children ...image.Descriptor) image.Descriptor {
	return f.document(ocispec.MediaTypeImageIndex, map[string]any{"manifests": children})
}

// chain returns the documents of an image, root first. Each index lists the next document 30 times.
func (f indexFixture) chain(levels int) []image.Descriptor {
	all := []image.Descriptor{f.manifest(f.blob(1))}
	for len(all) < levels {
		all = slices.Insert(all, 0, f.index(slices.Repeat(all[:1], 30)...))
	}
	return all
}

func (f indexFixture) store(d image.Descriptor) error {
	return f.deps.Blobs.Put(f.t.Context(), d.Digest, d.Size, bytes.NewReader(f.docs[d.Digest]))
}

func (f indexFixture) pull(all ...image.Descriptor) error {
	for _, d := range all {
		if err := errors.Join(f.store(d), f.Add(indexRepo, d)); err != nil {
			return err
		}
	}
	return nil
}

func (f indexFixture) wantRefused(all ...image.Descriptor) {
	f.t.Helper()
	if err := f.pull(all...); !errors.Is(err, image.ErrTooLarge) {
		f.t.Fatalf("pull = %v, want %v", err, image.ErrTooLarge)
	}
}

func (f indexFixture) wantManifests(blob image.Descriptor, n int) {
	f.t.Helper()
	if got := len(f.ManifestsWith(indexRepo, blob.Digest)); got != n {
		f.t.Errorf("%d manifests list the blob, want %d", got, n)
	}
}

func TestIndexReadEachDocumentOnce(t *testing.T) {
	f := newIndexFixture(t)
	chain, reads := f.chain(image.MaxDepth), 0
	f.must(f.pull(chain...))
	f.unload()
	f.names[indexRepo] = newRepoIndex(func(d image.Descriptor) ([]byte, error) {
		reads++
		f.Find("other.example/app", d.Digest) // other repositories do not wait
		return f.readDocument(d)
	})
	f.wantManifests(f.blob(1), 1)
	f.deps.Store = nil // known images need no database
	f.must(f.pull(chain...))
	if in := f.IndexesWith(indexRepo, chain[1].Digest); reads != len(chain) || len(in) != 1 {
		t.Errorf("%d reads of %d documents, parents %v", reads, len(chain), in)
	}
}

func TestIndexRefuseDeepChain(t *testing.T) {
	f := newIndexFixture(t)
	chain := f.chain(image.MaxDepth + 1)
	f.wantRefused(chain...)
	f.wantRefused(chain[0])
	f.must(f.pull(chain[len(chain)-2:]...))
	f.must(f.pull(chain[1:]...))
	f.wantRefused(f.index(chain[1]))
}

func TestIndexRefuseLargeImages(t *testing.T) {
	f := newIndexFixture(t)
	f.must(f.pull(f.manifest(f.blob(image.MaxManifest))))
	f.wantRefused(f.manifest(f.blob(image.MaxManifest + 1)))
	f.wantRefused(f.manifest(f.blob(1), f.blob(image.MaxSize)))
	var blobs []image.Descriptor
	for n := range int64(image.MaxBlobs - 1) {
		blobs = append(blobs, f.blob(n+1))
	}
	full := f.manifest(blobs[0], blobs[1:]...)
	index := f.index(full)
	f.must(f.pull(index, full))
	f.wantRefused(index)
}

func TestIndexKeepImagesOfEarlierReleases(t *testing.T) {
	f := newIndexFixture(t)
	all := append(f.chain(image.MaxDepth+3), f.manifest(f.blob(image.MaxManifest+1)))
	for _, d := range all {
		f.must(errors.Join(f.store(d), f.RecordImage(indexRepo, d, f.deps.Clock.Now())))
	}
	f.must(f.pull(all...))
	f.wantManifests(f.blob(1), 1)
}

func TestIndexListOnlyPulledParents(t *testing.T) {
	f := newIndexFixture(t)
	chain := f.chain(3)
	f.must(errors.Join(f.store(chain[2]), f.store(chain[1]), f.pull(chain[0])))
	f.wantManifests(f.blob(1), 0)
	if f.IndexesWith(indexRepo, chain[2].Digest) != nil || f.IsDirect(indexRepo, chain[2].Digest) {
		t.Error("an index that was only listed counts as pulled")
	}
	for range maxRecent + 2 {
		f.must(f.pull(f.manifest(f.blob(1))))
	}
	f.wantManifests(f.blob(1), maxRecent)
}

func TestIndexFindRepairedDocument(t *testing.T) {
	f := newIndexFixture(t)
	m := f.manifest(f.blob(1))
	path := f.deps.Blobs.Path(m.Digest)
	f.must(errors.Join(f.pull(m), os.Chmod(path, 0o600), os.WriteFile(path, make([]byte, m.Size), 0o600)))
	f.unload()
	f.wantManifests(f.blob(1), 0)
	f.must(f.store(m))
	f.wantManifests(f.blob(1), 1)
}

func TestIndexSurviveConcurrentUnload(t *testing.T) {
	f := newIndexFixture(t)
	all := map[int64]image.Descriptor{}
	for n := range int64(32) {
		all[n+1] = f.manifest(f.blob(n + 1))
	}
	var wg sync.WaitGroup
	for n, m := range all {
		wg.Go(func() {
			if err := f.pull(m); err != nil {
				t.Error(err)
			}
			f.wantManifests(f.blob(n), 1)
			f.unload()
		})
	}
	wg.Wait()
}

func TestIndexBoundUnknownNames(t *testing.T) {
	f := newIndexFixture(t)
	const most = maxEntries / emptyIndexSize
	for n := range most + 10 {
		f.Find(fmt.Sprint(indexRepo, n), "")
	}
	if len(f.names) > most {
		t.Errorf("%d repositories in memory, want at most %d", len(f.names), most)
	}
}

// Every index lists all those below it, so the number of paths doubles with each.
func TestIndexBlockImageWithManyPaths(t *testing.T) {
	f := newIndexFixture(t)
	all, parts := f.chain(1), []digest.Digest{f.blob(1).Digest}
	for i := range 50 {
		all, parts = append(all, f.index(all...)), append(parts, all[i].Digest)
	}
	f.must(f.pull(all...))
	block := api.Block{Kind: authorlog.BlockedImage, ID: all[len(all)-1].Digest.String()}
	f.must(f.deps.Blocks.Put(authorlog.BlockRecord{Block: block, Parts: parts}))
	if f.BlockOf(indexRepo, parts[0]) == nil {
		t.Error("the config of a blocked image is served")
	}
	f.must(f.pull(f.index(all[1])))
	f.must(f.CheckBlocked(indexRepo, parts[0]))
}

// unload empties the index, as a restart does.
func (f indexFixture) unload() {
	f.mu.Lock()
	defer f.mu.Unlock()
	for name := range f.names {
		f.drop(name)
	}
}

func TestIndexKeepOldBuilds(t *testing.T) {
	f := newIndexFixture(t)
	base, own := f.blob(1), f.blob(2)
	old := f.manifest(own, base)
	index := f.index(old)
	f.must(f.pull(index, old))
	for range maxRecent + 1 {
		f.must(f.pull(f.manifest(base)))
	}
	f.unload()
	f.wantManifests(own, 1)
	f.must(f.pull(index))
	if in := f.ManifestsWith(indexRepo, base.Digest); len(in) != maxRecent || in[0].Digest != old.Digest {
		t.Errorf("the image being pulled is not the first of %d manifests", len(in))
	}
	if all := f.imagesOf(indexRepo); len(all) != maxRecent || all[0].Digest != index.Digest {
		t.Errorf("the image being pulled is not the first of %d images", len(all))
	}
}

func TestIndexFindImagesWithBlob(t *testing.T) {
	f := newIndexFixture(t)
	m := f.manifest(f.blob(1), f.blob(2))
	f.must(f.pull(f.index(m), m, f.manifest(f.blob(1), f.blob(3))))
	for blob, want := range map[int64]int{1: 3, 2: 2, 3: 1, 4: 0} {
		if got := len(f.ImagesWith(indexRepo, f.blob(blob).Digest)); got != want {
			t.Errorf("blob %d is in %d images, want %d", blob, got, want)
		}
	}
}

func TestIndexForget(t *testing.T) {
	f := newIndexFixture(t)
	base, own := f.blob(1), f.blob(2)
	f.must(f.pull(f.manifest(base)))
	size, m := f.size, f.manifest(own, base)
	all := []image.Descriptor{f.index(m), m}
	f.must(f.pull(all...))
	for _, d := range all {
		key := ImageKey + indexRepo + "@" + d.Digest.String()
		f.must(f.deps.Store.Upstream().Update(func(tx kv.Txn) error { return tx.Delete(key) }))
		f.Forget(indexRepo, d.Digest)
	}
	f.wantManifests(base, 1)
	if _, ok := f.Find(indexRepo, own.Digest); !ok || f.size != size {
		t.Errorf("a running pull can go on: %v; %d entries, want %d", ok, f.size, size)
	}
	f.must(f.pull(m))
	f.unload()
	f.wantManifests(own, 1)
}
