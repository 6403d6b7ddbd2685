package snapshotter

import (
	"context"
	"io"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
)

// A fakeContent has one image, with the layer "blob".
type fakeContent struct {
	download string // what follow yields; it never begins if this is empty
	stored   *strings.Reader
}

var fakeLayer = ocispec.Descriptor{MediaType: ocispec.MediaTypeImageLayer, Digest: digest.FromString("blob")}

func (fakeContent) pulledLayers(context.Context, string, string) ([]ocispec.Descriptor, error) {
	return []ocispec.Descriptor{fakeLayer}, nil
}

func (c fakeContent) follow(ctx context.Context, _ string, _ ocispec.Descriptor) (io.ReadCloser, error) {
	if c.download == "" {
		<-ctx.Done()
	}
	return io.NopCloser(strings.NewReader(c.download)), ctx.Err()
}

func (c fakeContent) OpenBlob(context.Context, string, ocispec.Descriptor) (io.ReadCloser, error) {
	if c.stored.Size() == 0 {
		return nil, os.ErrNotExist
	}
	return io.NopCloser(c.stored), nil
}

func TestPasses(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		download, stored       string
		pause                  time.Duration
		isBypassed, readsAgain bool
	}{
		"during the download":  {download: "blob"},
		"wrong bytes at first": {download: "blub", readsAgain: true},
		"no download is seen":  {readsAgain: true},
		"abandoned pull":       {download: "blob", pause: 2 * abandonedAfter, readsAgain: true},
		"after a stored image": {download: "blob", stored: "blob", isBypassed: true},
		"another differ":       {download: "blob", isBypassed: true, readsAgain: true},
	} {
		synctest.Test(t, func(t *testing.T) {
			store := fakeContent{c.download, strings.NewReader(c.stored)}
			ps, err := newPasses(t.TempDir(), store, func(string) *os.File { return nil })
			if err != nil {
				t.Fatal(err)
			}
			ps.begin(t.Context(), "first", "ns", "chain")
			ps.noteEnd("first", c.isBypassed)
			ps.begin(t.Context(), "second", "ns", "chain")
			time.Sleep(time.Second + c.pause)
			store.stored.Reset("blob")
			got, err := ps.take(t.Context(), "ns", fakeLayer)
			ps.close()
			files, _ := os.ReadDir(ps.dir)
			if err != nil || got.DiffID != fakeLayer.Digest || len(files) != 1 || (store.stored.Len() == 0) != c.readsAgain {
				t.Errorf("%s: %v, %v; %d files, %d stored bytes unread", name, got, err, len(files), store.stored.Len())
			}
		})
	}
}
