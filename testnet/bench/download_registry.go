package main

import (
	"archive/tar"
	"bytes"
	"crypto/aes"
	"crypto/cipher"
	"crypto/rand"
	"crypto/tls"
	"encoding/binary"
	"encoding/json"
	"fmt"
	"io"
	"log"
	"net"
	nethttp "net/http"
	"net/http/httptest"
	"path"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	ratelimit "golang.org/x/time/rate"
)

const (
	// The certificate of httptest is valid for these names.
	cloudHost   = "registry.example.com"
	storageHost = "storage.example.com"

	cloudRoundTrip = 30 * time.Millisecond
	storageDelay   = 50 * time.Millisecond // before the first byte, in addition to the round trip
)

// A cloudRegistry redirects to object storage that limits each connection. Like S3, it speaks HTTP/1.1 over TLS. It
// sleeps for handshakes and round trips, but has no slow start.
type cloudRegistry struct {
	server *httptest.Server
	images sync.Map // *cloudImage by repository
	pushed int
}

// A cloudImage is tag 1 of a repository of its own.
type cloudImage struct {
	repo     string
	manifest ocispec.Manifest
	root     digest.Digest
	blobs    map[digest.Digest]*io.SectionReader
	rate     atomic.Int64 // bytes per second on each connection; 0 is unlimited
	down     atomic.Bool  // all requests get 503
	// These count the bytes that storage has sent.
	toNodes, toClients atomic.Int64
	// With a link, the registry sends blobs itself, and all responses share that limit.
	link atomic.Pointer[ratelimit.Limiter]
	// These count all requests for the image, and the GETs of its first layer.
	requests, layerGets atomic.Int64
}

func (i *cloudImage) name() string              { return cloudHost + "/" + i.repo + ":1" }
func (i *cloudImage) layer() ocispec.Descriptor { return i.manifest.Layers[0] }

func startCloudRegistry(l net.Listener) *cloudRegistry {
	c := &cloudRegistry{}
	c.server = &httptest.Server{
		Listener: l,
		Config:   &nethttp.Server{Handler: c, ErrorLog: log.New(io.Discard, "", 0)},
		TLS: &tls.Config{GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) {
			time.Sleep(2 * cloudRoundTrip) // for TCP and TLS
			return nil, nil
		}},
	}
	c.server.StartTLS()
	return c
}

// push adds an image with new layers of about this size.
func (c *cloudRegistry) push(layers int, size int64) (*cloudImage, error) {
	var contents []*io.SectionReader
	for range layers {
		content, err := newRandomTar(size)
		if err != nil {
			return nil, err
		}
		contents = append(contents, content)
	}
	return c.pushContents(ocispec.MediaTypeImageLayer, contents)
}

// pushContents adds an image with these layers. Clients can unpack it only if they are not compressed.
func (c *cloudRegistry) pushContents(mediaType string, contents []*io.SectionReader) (*cloudImage, error) {
	c.pushed++
	img := &cloudImage{repo: fmt.Sprint("app", c.pushed), blobs: map[digest.Digest]*io.SectionReader{}}
	img.rate.Store(storageRate)
	img.manifest.SchemaVersion, img.manifest.MediaType = 2, ocispec.MediaTypeImageManifest
	var config ocispec.Image
	config.OS, config.Architecture, config.RootFS.Type = "linux", runtime.GOARCH, "layers"
	for _, content := range contents {
		layer, err := img.add(mediaType, content)
		if err != nil {
			return nil, err
		}
		img.manifest.Layers = append(img.manifest.Layers, layer)
		config.RootFS.DiffIDs = append(config.RootFS.DiffIDs, layer.Digest)
	}
	var err error
	if img.manifest.Config, err = img.addJSON(ocispec.MediaTypeImageConfig, config); err != nil {
		return nil, err
	}
	root, err := img.addJSON(ocispec.MediaTypeImageManifest, img.manifest)
	img.root = root.Digest
	c.images.Store(img.repo, img)
	return img, err
}

func (i *cloudImage) add(mediaType string, content *io.SectionReader) (ocispec.Descriptor, error) {
	d, err := digest.FromReader(content)
	i.blobs[d] = content
	return ocispec.Descriptor{MediaType: mediaType, Digest: d, Size: content.Size()}, err
}

func (i *cloudImage) addJSON(mediaType string, v any) (ocispec.Descriptor, error) {
	b, err := json.Marshal(v)
	if err != nil {
		return ocispec.Descriptor{}, err
	}
	return i.add(mediaType, io.NewSectionReader(bytes.NewReader(b), 0, int64(len(b))))
}

// ServeHTTP serves /v2/REPO/KIND/REF for both hosts.
func (c *cloudRegistry) ServeHTTP(w nethttp.ResponseWriter, req *nethttp.Request) {
	time.Sleep(cloudRoundTrip)
	repo, rest, _ := strings.Cut(strings.TrimPrefix(req.URL.Path, "/v2/"), "/")
	if img, ok := c.images.Load(repo); ok {
		img.(*cloudImage).serve(w, req, path.Dir(rest), path.Base(rest))
	} else if req.URL.Path != "/v2/" {
		nethttp.NotFound(w, req)
	}
}

func (i *cloudImage) serve(w nethttp.ResponseWriter, req *nethttp.Request, kind, ref string) {
	d, mediaType := digest.Digest(ref), "application/octet-stream"
	i.requests.Add(1)
	if req.Method == nethttp.MethodGet && d == i.layer().Digest {
		i.layerGets.Add(1)
	}
	switch {
	case i.down.Load():
		w.WriteHeader(nethttp.StatusServiceUnavailable)
		return
	case kind == "manifests" && (ref == "1" || d == i.root):
		d, mediaType = i.root, i.manifest.MediaType
	case kind != "blobs" || i.blobs[d] == nil:
		nethttp.NotFound(w, req)
		return
	case i.link.Load() != nil:
		w = sharedLinkWriter{w, i.link.Load()}
	case req.Host == storageHost:
		time.Sleep(storageDelay)
		sent := &i.toClients
		if strings.HasPrefix(req.UserAgent(), "dockchain") {
			sent = &i.toNodes
		}
		w = &pacedWriter{ResponseWriter: w, rate: i.rate.Load(), due: time.Now(), sent: sent}
	case req.Method == nethttp.MethodGet:
		to := "https://" + storageHost + req.URL.Path + "?signature=" + rand.Text()
		nethttp.Redirect(w, req, to, nethttp.StatusTemporaryRedirect)
		return
	}
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Docker-Content-Digest", d.String())
	nethttp.ServeContent(w, req, "", time.Time{}, io.NewSectionReader(i.blobs[d].Outer()))
}

// A sharedLinkWriter takes turns with other responses on a link.
type sharedLinkWriter struct {
	nethttp.ResponseWriter
	link *ratelimit.Limiter
}

func (w sharedLinkWriter) Write(b []byte) (int, error) {
	time.Sleep(w.link.ReserveN(time.Now(), len(b)).Delay())
	return w.ResponseWriter.Write(b)
}

// A pacedWriter limits and counts the bytes of one response.
type pacedWriter struct {
	nethttp.ResponseWriter
	rate int64
	due  time.Time
	sent *atomic.Int64
}

func (w *pacedWriter) Write(b []byte) (int, error) {
	if w.rate > 0 {
		// It makes up for late timers, but not for a client that has paused.
		if earliest := time.Now().Add(-cloudRoundTrip); w.due.Before(earliest) {
			w.due = earliest
		}
		w.due = w.due.Add(time.Duration(len(b)) * time.Second / time.Duration(w.rate))
		time.Sleep(time.Until(w.due))
	}
	n, err := w.ResponseWriter.Write(b)
	w.sent.Add(int64(n))
	return n, err
}

// A randomTar is an archive of one file, whose bytes are computed on each read. It has no trailer of zeros, so that
// the node can sample it like a compressed layer.
type randomTar struct {
	header []byte
	key    cipher.Block
}

func newRandomTar(size int64) (*io.SectionReader, error) {
	const block = 512
	size = max(size/block, 1) * block
	var header bytes.Buffer
	file := &tar.Header{Name: "data", Mode: 0o644, Size: size - block, Format: tar.FormatGNU}
	if err := tar.NewWriter(&header).WriteHeader(file); err != nil {
		return nil, err
	}
	key, err := aes.NewCipher([]byte(rand.Text())[:16])
	return io.NewSectionReader(randomTar{header.Bytes(), key}, 0, size), err
}

// ReadAt implements io.ReaderAt with the key stream of AES-CTR.
func (t randomTar) ReadAt(b []byte, offset int64) (int, error) {
	stream := cipher.NewCTR(t.key, binary.BigEndian.AppendUint64(make([]byte, 8), uint64(offset/aes.BlockSize)))
	skipped := make([]byte, offset%aes.BlockSize)
	stream.XORKeyStream(skipped, skipped)
	clear(b)
	stream.XORKeyStream(b, b)
	copy(b, t.header[min(offset, int64(len(t.header))):])
	return len(b), nil
}
