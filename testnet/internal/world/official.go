package world

import (
	"encoding/json"
	"maps"
	"net/http"
	"runtime"
	"strings"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	testnet "github.com/dockchains/dockchain/testnet/harness"
)

// PushOfficial pushes an index like those of Docker's official images: eight platforms, each with an attestation. One
// is this machine's. Each has two layers, with 166 kB together.
func (r *Registry) PushOfficial(name string) *Image {
	spec := testnet.Image{Layers: []int64{100_000}, Platforms: []string{"linux/" + runtime.GOARCH}}
	for _, arch := range []string{"amd64", "arm", "arm64", "386", "mips64le", "ppc64le", "riscv64", "s390x"} {
		if arch != runtime.GOARCH && len(spec.Platforms) < 8 {
			spec.Platforms = append(spec.Platforms, "linux/"+arch)
		}
	}
	l := r.w.build(spec)
	var index ocispec.Index
	r.w.must(json.Unmarshal(r.w.blob(l.Root.Digest), &index))
	blobs := maps.Clone(l.Blobs)
	delete(blobs, l.Root.Digest)
	for _, m := range index.Manifests {
		statement := testnet.Blob{MediaType: "application/vnd.in-toto+json", Data: []byte(`{"of":"` + m.Digest + `"}`)}
		attestation := r.w.build(testnet.Image{Blobs: []testnet.Blob{statement}})
		attestation.Root.Platform = &ocispec.Platform{OS: "unknown", Architecture: "unknown"}
		attestation.Root.Annotations = map[string]string{
			"vnd.docker.reference.type":   "attestation-manifest",
			"vnd.docker.reference.digest": m.Digest.String(),
		}
		index.Manifests = append(index.Manifests, attestation.Root)
		maps.Copy(blobs, attestation.Blobs)
	}
	b, err := json.Marshal(index)
	r.w.must(err)
	root := ocispec.Descriptor{MediaType: index.MediaType, Digest: digest.FromBytes(b), Size: int64(len(b))}
	blobs[root.Digest] = root.Size
	r.w.blobs.Store(root.Digest, b)
	return r.Tag(name, &Image{Layout: &testnet.Layout{Root: root, Blobs: blobs}})
}

// AnnounceLimit adds Docker Hub's headers about its pull limit to all responses for manifests.
func (r *Registry) AnnounceLimit() (undo func()) {
	return r.Intercept("announces a pull limit", func(w http.ResponseWriter, req *http.Request) bool {
		if strings.Contains(req.URL.Path, "/manifests/") {
			w.Header().Set("RateLimit-Limit", "100;w=21600")
			w.Header().Set("RateLimit-Remaining", "99;w=21600")
		}
		return false
	})
}

// CountedPulls returns how many pulls of the index img Docker Hub would have counted: one for each GET of a platform's
// manifest.
func (r *Registry) CountedPulls(img *Image) (n int) {
	var index ocispec.Index
	r.w.must(json.Unmarshal(r.w.blob(img.Root.Digest), &index))
	repo, _ := splitName(withoutHost(img.Name))
	for _, m := range index.Manifests {
		if m.Platform.OS != "unknown" {
			n += r.Requests("GET /v2/" + repo + "/manifests/" + m.Digest.String())
		}
	}
	return n
}
