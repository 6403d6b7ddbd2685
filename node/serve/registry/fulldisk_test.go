package registry

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"syscall"
	"testing"
	"time"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/upkeep/retention"
)

// fullBucket is on a disk that has room only for what makes some.
type fullBucket struct {
	kv.Mem
	full bool
}

func (b *fullBucket) Update(fn func(kv.Txn) error) error {
	if b.full {
		return fmt.Errorf("0 bytes are free: %w", syscall.ENOSPC)
	}
	return b.Mem.Update(fn)
}

func (b *fullBucket) MakeRoom(fn func(kv.Txn) error) error { return b.Mem.Update(fn) }

// On a full disk, deletes succeed and pushes fail with an explanation.
func TestDeletingOnAFullDisk(t *testing.T) {
	t.Parallel()
	bucket := &fullBucket{}
	f := newFixture(t, func(c *Config) { c.Bucket = bucket })
	one, two := makeImage(t, "one"), makeImage(t, "two")
	f.push("a/b", "1", one)
	f.push("a/b", "2", two)
	f.push("a/c", "1", one)
	f.push("me/d", "1", one)
	bucket.full = true

	a := f.want(f.do("PUT", "/v2/a/b/manifests/3", two.manifest, "Content-Type", two.mediaType), 507)
	if !bytes.Contains(a.body, []byte("dockchain repo rm")) {
		t.Errorf("it does not say what makes room: %s", a.body)
	}
	f.want(f.do("DELETE", "/v2/a/b/manifests/1", nil), 202)
	f.want(f.do("DELETE", "/v2/a/b/manifests/"+two.digest.String(), nil), 202)
	f.want(f.do("DELETE", "/v2/me/d/manifests/1", nil), 202)
	for d := range two.blobs {
		f.want(f.do("DELETE", "/v2/a/b/blobs/"+d.String(), nil), 202)
	}
	if err := f.registry.RemoveRepo(t.Context(), "a/c"); err != nil {
		t.Errorf("removing a repository: %v", err)
	}
	sweep := retention.Sweep{Before: time.Now().Add(time.Hour), Untagged: true, Stays: func(digest.Digest) bool { return false }}
	if err := NewKeeper(bucket, f.registry.Blobs).Needs(t.Context(), sweep, func(digest.Digest) {}, func(api.CollectedItem) {}); err != nil {
		t.Errorf("collecting: %v", err)
	}
}

// A blob that does not fit is rejected with a readable error, with or without Content-Length, and leaves nothing
// behind.
func TestBlobUploadOnFullDisk(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	f.registry.Blobs.SetLimits(blobs.Limits{Quota: 1 << 20}, func(context.Context, int64) {})
	large := make([]byte, 8<<20)
	for name, body := range map[string]io.Reader{"with a length": bytes.NewReader(large), "in chunks": io.MultiReader(bytes.NewReader(large))} {
		loc := f.begin("a/b", "")
		req, err := http.NewRequestWithContext(t.Context(), http.MethodPatch, f.server.URL+loc, body)
		if err != nil {
			t.Fatal(err)
		}
		res, err := f.server.Client().Do(req)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}
		b, err := io.ReadAll(res.Body)
		if err = errors.Join(err, res.Body.Close()); err != nil {
			t.Fatal(err)
		}
		a := f.want(answer{res.StatusCode, res.Header, b}, 403)
		if !bytes.Contains(a.body, []byte("dockchain repo rm")) {
			t.Errorf("%s: it does not say what makes room: %s", name, a.body)
		}
		f.want(f.do("GET", loc, nil), 404)
	}
	if used := f.registry.Blobs.Usage().Used(); used != 0 {
		t.Errorf("%d bytes stay", used)
	}
}
