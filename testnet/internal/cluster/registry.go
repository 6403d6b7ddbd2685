//go:build linux

package cluster

import (
	"archive/tar"
	"bytes"
	"io"
	"net"
	"net/http"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"

	"github.com/dockchains/dockchain/testnet/netns"
)

// The cluster's registries. Each has its own repositories, except for the mirror.
const (
	OpenHost   = "registry.team.example" // needs no login
	BasicHost  = "basic.team.example"    // needs Login in each request
	BearerHost = "bearer.team.example"   // needs a token, which it issues for Login
	PublicHost = "public.example"        // has a public address, and issues tokens to everybody
	MirrorHost = "mirror.team.example"   // has the images of PublicHost, and needs no login
	ManualHost = "registry.example"      // needs Login for uploads; the manual puts dockchain's image there
	DockerHub  = "docker.io"             // a stand-in that needs no login

	hubAPIHost = "registry-1.docker.io"
	systemHost = "system.team.example"
	pauseImage = systemHost + "/pause:1"
)

// NodeImage is the release image that [Build] has written.
const NodeImage = systemHost + "/dockchain:1"

var registryAddrs = map[string]netip.Addr{
	OpenHost:   gatewayAddr,
	BasicHost:  gatewayAddr,
	BearerHost: gatewayAddr,
	PublicHost: publicAddr,
	MirrorHost: gatewayAddr,
	ManualHost: gatewayAddr,
	hubAPIHost: publicAddr,
	systemHost: gatewayAddr,
}

const (
	backendAddr   = "127.0.0.1:5001" // in the hub
	backendConfig = `version: 0.1
log: {level: error, accesslog: {disabled: true}}
storage: {filesystem: {rootdirectory: /var/lib/registry}}
http: {addr: "` + backendAddr + `", relativeurls: true}
`
)

// Registry serves all registries of a cluster: one docker-registry, behind a proxy that adds TLS, logins and faults.
type Registry struct {
	*proxy

	t       testing.TB
	web     *netns.Web
	backend http.RoundTripper
	base    v1.Image
}

// An Image is an image in the Registry.
type Image struct {
	Ref    string
	Digest v1.Hash
	// Layers are those passed to Push, and Size is the sum of their compressed sizes.
	Layers []v1.Hash
	Size   int64
}

func startRegistry(hub *host, programs string) *Registry {
	t := hub.t
	t.Helper()
	hub.WriteFile("/etc/registry.yaml", backendConfig)
	hub.StartDaemon("docker-registry", "serve", "/etc/registry.yaml")
	hub.Await("docker-registry", func() bool { return hub.Run("ss", "-Hlnt", "src", backendAddr) != "" })
	backend := hub.Transport(backendAddr)
	t.Cleanup(backend.CloseIdleConnections)

	listener, err := openSocket(hub, net.Listen, "tcp4", "0.0.0.0:443")
	check(t, err)
	web, err := netns.NewWeb(listener)
	check(t, err)
	t.Cleanup(func() { web.Close() })
	r := &Registry{proxy: newProxy(backend), t: t, web: web, backend: backend, base: baseImage(t, programs)}
	web.Handle("", r.proxy)
	r.upload(pauseImage, r.base)
	r.upload(NodeImage, releaseImage(t, programs))
	return r
}

// CA returns the PEM certificate of the registries' authority.
func (r *Registry) CA() string { return string(r.web.Authority()) }

// Push uploads an image as HOST/REPOSITORY:TAG. Below the given layers is one that every machine has, with a program
// that waits for SIGTERM.
func (r *Registry) Push(ref string, layers ...v1.Layer) Image {
	r.t.Helper()
	content, err := mutate.AppendLayers(r.base, layers...)
	check(r.t, err)
	r.upload(ref, content)
	digest, err := content.Digest()
	check(r.t, err)
	manifest, err := content.Manifest()
	check(r.t, err)
	image := Image{Ref: ref, Digest: digest}
	for _, layer := range manifest.Layers[1:] {
		image.Layers = append(image.Layers, layer.Digest)
		image.Size += layer.Size
	}
	return image
}

func (r *Registry) upload(ref string, content remote.Taggable) {
	r.t.Helper()
	tag, err := name.NewTag(backendAddr+"/"+ref, name.Insecure)
	check(r.t, err)
	check(r.t, remote.Push(tag, content, remote.WithTransport(r.backend), remote.WithContext(r.t.Context())))
}

// Layer returns a gzip layer with one executable file.
func Layer(t testing.TB, file string, content []byte) v1.Layer {
	t.Helper()
	var archive bytes.Buffer
	w := tar.NewWriter(&archive)
	check(t, w.WriteHeader(&tar.Header{Name: file, Mode: 0o755, Size: int64(len(content))}))
	_, err := w.Write(content)
	check(t, err)
	check(t, w.Close())
	layer, err := tarball.LayerFromOpener(func() (io.ReadCloser, error) {
		return io.NopCloser(bytes.NewReader(archive.Bytes())), nil
	}, tarball.WithCompressedCaching)
	check(t, err)
	return layer
}

func baseImage(t testing.TB, programs string) v1.Image {
	t.Helper()
	pause, err := os.ReadFile(filepath.Join(programs, "pause"))
	check(t, err)
	image, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{
		OS:           "linux",
		Architecture: runtime.GOARCH,
		RootFS:       v1.RootFS{Type: "layers"},
		Config:       v1.Config{Entrypoint: []string{"/pause"}},
	})
	check(t, err)
	image, err = mutate.AppendLayers(image, Layer(t, "pause", pause))
	check(t, err)
	return image
}

func releaseImage(t testing.TB, programs string) v1.ImageIndex {
	t.Helper()
	root, err := layout.ImageIndexFromPath(filepath.Join(programs, "image"))
	check(t, err)
	list, err := root.IndexManifest()
	check(t, err)
	index, err := root.ImageIndex(list.Manifests[0].Digest)
	check(t, err)
	return index
}
