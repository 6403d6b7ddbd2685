package listing

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/internal/memo"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/upstream"
)

// cacheFixture is a Cache of indexes that exist only in memory.
type cacheFixture struct {
	*Cache
	t       *testing.T
	indexes map[digest.Digest][]byte
	reads   int
	writes  memo.Counter
}

func newCacheFixture(t *testing.T) *cacheFixture {
	f, records := &cacheFixture{t: t, indexes: map[digest.Digest][]byte{}}, &kv.Mem{}
	origins, err := access.LoadOrigins(records, false)
	if err != nil {
		t.Fatal(err)
	}
	f.Cache = New(Deps{
		Records:      records,
		Version:      f.writes.Version,
		Origins:      origins,
		Content:      f,
		Gates:        f,
		LocalImages:  f,
		IsPinned:     func(digest.Digest) bool { return false },
		IsRestricted: func(ref upstream.Ref) bool { return ref.Repo == "restricted" },
	})
	return f
}

func (f *cacheFixture) ReadBlob(d digest.Digest, _ int64) ([]byte, error) {
	f.reads++
	return f.indexes[d], nil
}

func (*cacheFixture) LastAccess(_ digest.Digest, otherwise time.Time) time.Time { return otherwise }

func (*cacheFixture) Origins(context.Context, string, digest.Digest) []access.Origin { return nil }

// pull records n indexes with one platform each, under the tags 0, 1 and so on, and returns the last digest.
func (f *cacheFixture) pull(name string, n int) (last digest.Digest) {
	defer f.writes.Add()
	err := f.deps.Records.Update(func(tx kv.Txn) (err error) {
		for i := range n {
			m := image.Descriptor{MediaType: ocispec.MediaTypeImageManifest, Digest: digest.FromString(fmt.Sprint(i)), Size: 9}
			b := fmt.Appendf(nil, `{"schemaVersion":2,"mediaType":%q,"manifests":[%s]}`,
				ocispec.MediaTypeImageIndex, peers.Encode(m))
			last = digest.FromBytes(b)
			f.indexes[last] = b
			root := pulled.TagRecord{Root: image.Descriptor{MediaType: ocispec.MediaTypeImageIndex, Digest: last, Size: int64(len(b))}}
			err = errors.Join(err,
				tx.Set(fmt.Sprint(pulled.TagKey, name, ":", i), peers.Encode(root)),
				tx.Set(pulled.ImageKey+name+"@"+last.String(), peers.Encode(root)),
				tx.Set(pulled.ImageKey+name+"@"+m.Digest.String(), peers.Encode(pulled.TagRecord{Root: m})))
		}
		return err
	})
	if err != nil {
		f.t.Fatal(err)
	}
	return last
}

func (f *cacheFixture) list(want int) []CachedImage {
	f.t.Helper()
	all, err := f.List()
	if err != nil || len(all) != want {
		f.t.Fatalf("listed %d images, want %d: %v", len(all), want, err)
	}
	return all
}

func TestCacheMergesSpellings(t *testing.T) {
	t.Parallel()
	f := newCacheFixture(t)
	f.pull("docker.io/postgres", 1)
	f.pull("index.docker.io/library/postgres", 1)
	if got := fmt.Sprint(f.list(1)[0].Names()); got != "[docker.io/library/postgres:0]" {
		t.Errorf("names: %s", got)
	}
}

func TestCacheReadsEachIndexOnce(t *testing.T) {
	t.Parallel()
	const images = 5000
	f := newCacheFixture(t)
	f.pull("quay.io/app", images)
	for range 2 {
		began := time.Now()
		f.list(images)
		t.Log("listed in", time.Since(began))
	}
	if f.reads != images {
		t.Errorf("read %d documents", f.reads)
	}
}

func TestCacheClassifiesAccess(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, origin      string
		private, intranet bool
	}{
		{"quay.io/app", "registry public quay.io/app", false, false},
		{"quay.io/app", "registry intranet quay.io/app", false, true},
		{"quay.io/app", "registry node-login quay.io/app", true, false},
		{"quay.io/app", "registry public quay.io/original", true, false},
		{"quay.io/app", "", true, false},
		{"quay.io/restricted", "registry public quay.io/restricted", true, false},
	} {
		f := newCacheFixture(t)
		err := f.deps.Origins.Add(f.pull(tt.name, 1), access.ParseOrigin(tt.origin))
		if got := f.list(1)[0]; err != nil || got.Private != tt.private || got.Intranet != tt.intranet {
			t.Errorf("%+v: %+v, %v", tt, got, err)
		}
	}
}

func FuzzCacheDecoders(f *testing.F) {
	for _, seed := range []string{
		`{"keys":["9f86"]}`, `{"name":"ci-3","held":{"1":["linux/amd64"]}}`, `{"held":{"2":[]}}`, `{"held":{"-1":[]}}`,
		`{"held":{"0":["\u001b[2J"]}}`, `{"os":"linux","architecture":"arm64","created":"9999-12-31T23:00:00-05:00"}`,
	} {
		f.Add([]byte(seed))
	}
	f.Fuzz(func(t *testing.T, b []byte) {
		if q, _ := decodeHoldsRequest(b); len(q.Keys) > api.MaxHolderQuery {
			t.Errorf("%d keys", len(q.Keys))
		}
		a, _ := decodeHoldsResponse(b, 2)
		for i, platforms := range a.Held {
			if text := fmt.Sprint(a.Name, platforms); i < 0 || i > 1 || peers.CleanText(text, len(text)) != text {
				t.Errorf("accepted %d: %q", i, text)
			}
		}
		if _, err := json.Marshal(decodeConfigSummary(b).created); err != nil {
			t.Error(err)
		}
	})
}

// countedViews counts the read transactions of a bucket.
type countedViews struct {
	kv.Bucket
	count int
}

func (b *countedViews) View(fn func(kv.Txn) error) error {
	b.count++
	return b.Bucket.View(fn)
}

func TestRecordsAreReadOnlyAfterAWrite(t *testing.T) {
	t.Parallel()
	f := newCacheFixture(t)
	views := &countedViews{Bucket: f.deps.Records}
	f.deps.Records = views
	list := func(want int) []CachedImage {
		t.Helper()
		all, err := f.List()
		if err != nil || len(all) != want {
			t.Fatalf("List() has %d images, want %d: %v", len(all), want, err)
		}
		return all
	}
	f.pull("quay.io/org/app", 1)
	list(1)[0].Tags[0] = "changed by a caller"
	views.count = 0
	if tags := list(1)[0].Tags; tags[0] != "0" {
		t.Errorf("the tags are %q, want 0", tags)
	}
	f.deps.IsPinned = func(digest.Digest) bool { return true }
	list(2) // a pinned platform is an image of its own
	if views.count > 0 {
		t.Errorf("the unchanged records were read %d times", views.count)
	}
	f.pull("quay.io/org/other", 1)
	list(4)
}
