package world

import (
	"crypto/tls"
	"encoding/pem"
	"log/slog"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/opencontainers/go-digest"

	testnet "github.com/dockchains/dockchain/testnet/harness"
	"github.com/dockchains/dockchain/testnet/internal/simnet"
)

// RegistryName is the DNS name of the first registry, which has a public address.
const RegistryName = "registry" + domain

// domain ends the names for which the certificate of httptest is valid.
const domain = ".example.com"

// A Registry serves HTTPS, 10 ms away. Its methods take names with or without its host.
type Registry struct {
	Name string
	Host *simnet.Host

	w           *World
	server      *http.Server
	certificate []byte // PEM

	mu         sync.Mutex
	repos      map[string]*repository
	tokens     map[string]token
	faults     []*Interceptor
	sent       map[digest.Digest][]*blobResponse
	requests   []string
	needsToken bool // also for public repositories

	http2           bool
	addressLifetime time.Duration            // 0: the registry sends blobs itself
	addresses       map[string]signedAddress // by signature
	downloads       map[digest.Digest]Downloads
	downloadLimit   int          // for each blob; 0 is unlimited
	origin          *origin      // nil: the registry stores blobs itself
	guests          http.Handler // answers all requests of a [World.AddGuestHost]

	referrers sync.Map // the digest of the index that lists the referrers of each image
}

type repository struct {
	tags    map[string]digest.Digest
	blobs   map[digest.Digest]int64
	private bool
	users   []string
}

func registryLink() simnet.Link { return simnet.Link{Latency: 10 * time.Millisecond, Bandwidth: 125e6} }

// AddRegistry starts an empty registry. Its name must end in .example.com.
func (w *World) AddRegistry(name, ip string) *Registry { return w.addRegistry(name, name, ip, nil) }

// addRegistry starts the registry name at a host. Without certificates, it has that of httptest.
func (w *World) addRegistry(name, host, ip string, certificates []tls.Certificate) *Registry {
	r := &Registry{
		Name:   name,
		Host:   w.t.Network.AddHost(ip, registryLink(), host, storagePrefix+name),
		w:      w,
		repos:  map[string]*repository{},
		tokens: map[string]token{},
		sent:   map[digest.Digest][]*blobResponse{},

		addresses: map[string]signedAddress{},
		downloads: map[digest.Digest]Downloads{},
	}
	r.Host.ShrinkBuffers(int(w.scale))
	l, err := r.Host.Listen(net.ListenConfig{}, "tcp", ":443")
	w.must(err)
	r.server = &http.Server{
		Handler:  http.HandlerFunc(r.serve),
		ErrorLog: slog.NewLogLogger(w.logger(strings.TrimSuffix(name, domain)).Handler(), slog.LevelDebug),
	}
	s := &httptest.Server{Listener: l, Config: r.server, TLS: &tls.Config{ClientAuth: tls.RequestClientCert}}
	s.TLS.Certificates = certificates
	s.TLS.GetConfigForClient = func(*tls.ClientHelloInfo) (*tls.Config, error) { return r.withProtocols(s.TLS), nil }
	s.StartTLS()
	r.certificate = pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	dir := filepath.Join(r.certDir(), host)
	w.must(os.MkdirAll(dir, 0o700))
	w.must(os.WriteFile(filepath.Join(dir, "ca.crt"), r.certificate, 0o600))
	w.registries = append(w.registries, r)
	return r
}

func (r *Registry) certDir() string { return filepath.Join(r.w.dir, "certs.d") }

// Push pushes a new image as REPO:TAG. If the tag exists, it moves.
func (r *Registry) Push(name string, layerSizes ...int64) *Image {
	return r.PushImage(name, testnet.Image{Layers: layerSizes})
}

// PushImage is Push for images with platforms or shared layers.
func (r *Registry) PushImage(name string, spec testnet.Image) *Image {
	return r.Tag(name, &Image{Layout: r.w.build(spec)})
}

// Tag pushes an existing image as REPO:TAG, and returns it with that name.
func (r *Registry) Tag(name string, img *Image) *Image {
	r.w.Logf("the registry has %s as %.15s", withoutHost(name), img.Root.Digest)
	r.update(name, func(repo *repository, tag string) {
		repo.tags[tag] = img.Root.Digest
		maps.Copy(repo.blobs, img.Blobs)
	})
	return &Image{Layout: img.Layout, Name: r.Name + "/" + withoutHost(name)}
}

// DeleteTag deletes REPO:TAG. Its image stays available by digest.
func (r *Registry) DeleteTag(name string) {
	r.w.Logf("the registry deletes %s", withoutHost(name))
	r.update(name, func(repo *repository, tag string) { delete(repo.tags, tag) })
}

// MakePrivate lets only these users pull from a repository, even if others still have a token.
func (r *Registry) MakePrivate(name string, users ...string) {
	r.w.Logf("the registry gives %s only to %v", withoutHost(name), users)
	r.update(name, func(repo *repository, _ string) { repo.private, repo.users = true, slices.Clone(users) })
}

// update calls f under the lock, with the repository and tag of name. It creates a missing repository.
func (r *Registry) update(name string, f func(repo *repository, tag string)) {
	repo, tag := splitName(withoutHost(name))
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.repos[repo] == nil {
		r.repos[repo] = &repository{tags: map[string]digest.Digest{}, blobs: map[digest.Digest]int64{}}
	}
	f(r.repos[repo], tag)
}

// hostOf returns the registry in an image's name, or "".
func hostOf(name string) string {
	if host, _, _ := strings.Cut(name, "/"); strings.HasSuffix(host, domain) || strings.HasSuffix(host, ".example") || host == hubName {
		return host
	}
	return ""
}

func withoutHost(name string) string { return strings.TrimPrefix(name, hostOf(name)+"/") }

// BytesSent returns how many bytes of img the registry has written to its connections.
func (r *Registry) BytesSent(img *Image) (total int64) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for d := range img.Blobs {
		for _, res := range r.sent[d] {
			total += res.bytes
		}
	}
	return total
}

// Copies is BytesSent in multiples of the image's size.
func (r *Registry) Copies(img *Image) float64 { return float64(r.BytesSent(img)) / float64(img.Size()) }

// WantCopies checks that the registry has sent at most this many copies of img.
func (r *Registry) WantCopies(img *Image, most float64) {
	r.w.t.Helper()
	if got := r.Copies(img); got > most {
		r.w.t.Errorf("the registry sent %.2f copies of %s, want at most %.2f%s", got, img.Name, most, r.Responses(img))
	}
}

// Requests returns the number of requests so far whose "METHOD PATH" contains text.
func (r *Registry) Requests(text string) (n int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, line := range r.requests {
		if strings.Contains(line, text) {
			n++
		}
	}
	return n
}

// MakePublic lets everybody pull from a repository.
func (r *Registry) MakePublic(name string) {
	r.w.Logf("the registry gives %s to everybody", withoutHost(name))
	r.update(name, func(repo *repository, _ string) { repo.private, repo.users = false, nil })
}
