//go:build e2e

package clients

import (
	"fmt"
	"net/http"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/fixture"
	"github.com/dockchains/dockchain/testnet/internal/tool"
)

const (
	limitedHost   = "limited.example"    // announces a pull limit, so pins leave out other platforms' manifests
	nodeLoginHost = "node-login.example" // the node and the clients have a login
)

// startForecastRegistries starts two public and two private registries.
func startForecastRegistries(t *testing.T) []*teamRegistry {
	registries := []*teamRegistry{
		{host: "public.example"},
		{host: limitedHost},
		{host: nodeLoginHost, login: true},
		{host: "client-login.example", login: true},
	}
	for i, r := range registries {
		r.addr = fmt.Sprintf("203.0.113.%d:443", i+1)
		r.ca = "/etc/ssl/certs/ca-certificates.crt"
		r.start(t)
		if r.host == limitedHost {
			r.origin.Set(func() { r.origin.Intercept = announceLimit })
		}
	}
	return registries
}

func announceLimit(w http.ResponseWriter, _ *http.Request) (isAnswered bool) {
	w.Header().Set("RateLimit-Limit", "100;w=21600")
	w.Header().Set("RateLimit-Remaining", "90;w=21600")
	return false
}

// An imageShape says which manifests an image has.
type imageShape string

const (
	singlePlatform imageShape = "single"
	multiPlatform  imageShape = "multi"
	attested       imageShape = "attested" // multiPlatform with an attestation for each platform, as BuildKit pushes it
)

// pushShape points tag at an image that is made from content. It returns the digests by which this machine can pull
// it: that of the image, and that of its platform in an index. All images share a base layer.
func (l storeLab) pushShape(shape imageShape, tag, content string) []digest.Digest {
	if shape == singlePlatform {
		return []digest.Digest{l.putPlatform(runtime.GOARCH, content, tag).Digest}
	}
	manifests := []ocispec.Descriptor{
		l.putPlatform(runtime.GOARCH, content),
		l.putPlatform(strings.TrimPrefix(foreignPlatform, "linux/"), content),
	}
	if shape == attested {
		manifests = append(manifests, l.putAttestation(manifests[0]), l.putAttestation(manifests[1]))
	}
	index := l.put(ocispec.MediaTypeImageIndex,
		map[string]any{"schemaVersion": 2, "mediaType": ocispec.MediaTypeImageIndex, "manifests": manifests}, tag)
	return []digest.Digest{index.Digest, manifests[0].Digest}
}

func (l storeLab) putPlatform(arch, content string, tags ...string) ocispec.Descriptor {
	var layers []ocispec.Descriptor
	for _, text := range []string{"base", content} {
		layer := fixture.TarOfFiles(l.t, 1, func(int) (string, []byte) { return "file", []byte(text + arch) })
		layers = append(layers, l.put(layer.MediaType, layer.Data))
	}
	return l.putManifest(ocispec.Platform{OS: "linux", Architecture: arch}, layers, tags...)
}

func (l storeLab) putAttestation(subject ocispec.Descriptor) ocispec.Descriptor {
	statement := l.put("application/vnd.in-toto+json", map[string]any{"subject": subject.Digest})
	d := l.putManifest(ocispec.Platform{OS: "unknown", Architecture: "unknown"}, []ocispec.Descriptor{statement})
	d.Annotations = map[string]string{
		"vnd.docker.reference.type":   "attestation-manifest",
		"vnd.docker.reference.digest": subject.Digest.String(),
	}
	return d
}

// putManifest uploads a manifest and config for layers, which must be uncompressed.
func (l storeLab) putManifest(platform ocispec.Platform, layers []ocispec.Descriptor, tags ...string) ocispec.Descriptor {
	config := ocispec.Image{Platform: platform, RootFS: ocispec.RootFS{Type: "layers"}}
	for _, layer := range layers {
		config.RootFS.DiffIDs = append(config.RootFS.DiffIDs, layer.Digest)
	}
	d := l.put(ocispec.MediaTypeImageManifest, map[string]any{
		"schemaVersion": 2,
		"mediaType":     ocispec.MediaTypeImageManifest,
		"config":        l.put(ocispec.MediaTypeImageConfig, config),
		"layers":        layers,
	}, tags...)
	d.Platform = &platform
	return d
}

// An emptyClient is Docker, podman or ctr with a store that is emptied after each pull. So no pull succeeds thanks to
// an earlier one, and the node has no skipped layers to fetch in the background.
type emptyClient struct {
	name     string
	program  tool.Client
	pullArgs []string
	empty    func(t *testing.T)
}

// startEmptyClients returns Docker, podman and ctr, with logins for all registries.
func startEmptyClients(t *testing.T, registries []*teamRegistry) []emptyClient {
	docker := startTeamClient(t, "docker", registries).Client
	dockersStore := tool.New(t, "ctr", "--address", "/run/docker/containerd/containerd.sock", "--namespace", "moby")
	dir := t.TempDir()
	podman := tool.New(t, "podman", "--storage-driver", "vfs", "--root", dir+"/root", "--runroot", dir+"/run",
		"--tmpdir", dir+"/tmp", "--cgroup-manager", "cgroupfs", "--events-backend", "none")
	ctr := tool.StartContainerd(t, nil)
	return []emptyClient{{
		name:     "docker",
		program:  docker,
		pullArgs: []string{"pull"},
		empty:    func(t *testing.T) { emptyContainerd(t, dockersStore) },
	}, {
		name:     "podman",
		program:  podman,
		pullArgs: []string{"pull", "--retry", "0", "--creds", "alice:right"},
		empty: func(t *testing.T) {
			if out, err := podman.Try("rmi", "--all", "--force"); err != nil {
				t.Errorf("podman rmi: %v: %s", err, out)
			}
		},
	}, {
		name:     "ctr",
		program:  ctr,
		pullArgs: []string{"images", "pull", "--hosts-dir", "/etc/containerd/certs.d", "--user", "alice:right"},
		empty:    func(t *testing.T) { emptyContainerd(t, ctr) },
	}}
}

// pull returns an error with the end of the client's output if the pull fails.
func (c emptyClient) pull(t *testing.T, args ...string) error {
	defer c.empty(t)
	if out, err := c.program.Try(slices.Concat(c.pullArgs, args)...); err != nil {
		return fmt.Errorf("%w: %s", err, out[max(0, len(out)-600):])
	}
	return nil
}

// emptyContainerd removes all images, and the leases with which failed pulls keep their blobs.
func emptyContainerd(t *testing.T, ctr tool.Client) {
	ctr.T = t
	testnet.Await(t, "an empty content store", func() bool {
		if ctr.Must("content", "ls", "-q") == "" {
			return true
		}
		if images := strings.Fields(ctr.Must("images", "ls", "-q")); len(images) > 0 {
			ctr.Must(append([]string{"images", "rm", "--sync"}, images...)...)
			return ctr.Must("content", "ls", "-q") == ""
		}
		ctr.Must("leases", "create") // removing it starts a garbage collection
		leases := strings.Fields(ctr.Must("leases", "ls", "-q"))
		_, _ = ctr.Try(append([]string{"leases", "rm", "--sync"}, leases...)...) // a pull's lease may have just ended
		return false
	})
}
