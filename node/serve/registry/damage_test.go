package registry

import (
	"errors"
	"os"
	"path/filepath"
	"testing"

	"github.com/opencontainers/go-digest"
)

func (f *fixture) damage(t *testing.T, d digest.Digest, size int) {
	t.Helper()
	path := filepath.Join(f.dir, "blobs", "sha256", d.Encoded())
	if err := errors.Join(os.Chmod(path, 0o600), os.WriteFile(path, make([]byte, size), 0o600)); err != nil {
		t.Fatal(err)
	}
}

// No answer lets a client skip the upload of a damaged file.
func TestPushReplacesDamage(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	img := makeImage(t, "layer")
	f.push("a/b", "v1", img)
	for d, b := range img.blobs {
		path := "/v2/a/b/blobs/" + d.String()
		for _, ask := range []func(){
			func() {},
			func() { f.want(f.do("POST", "/v2/a/c/blobs/uploads/?from=a/b&mount="+d.String(), nil), 202) },
			func() {
				f.want(f.do("HEAD", path, nil), 404)
				f.want(f.do("HEAD", "/v2/a/b/manifests/v1", nil), 404)
			},
		} {
			f.damage(t, d, len(b))
			ask()
			f.pushBlob("a/b", b)
			f.content(f.do("GET", path, nil), "GET", string(b), d)
		}
	}
	f.damage(t, img.digest, len(img.manifest))
	f.want(f.do("HEAD", "/v2/a/b/manifests/v1", nil), 404)
	f.push("a/b", "v1", img)
	f.want(f.do("HEAD", "/v2/a/b/manifests/v1", nil), 200)
}

func TestIndexWithLostLayerNeedsPush(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	img := makeImage(t, "layer")
	f.push("a/b", "amd64", img)
	f.push("a/b", "v1", indexOf(t, img.descriptor()))
	for d, b := range img.blobs {
		f.damage(t, d, len(b))
		f.want(f.do("HEAD", "/v2/a/b/blobs/"+d.String(), nil), 404)
	}
	f.want(f.do("HEAD", "/v2/a/b/manifests/v1", nil), 404)
}
