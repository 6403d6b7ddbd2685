package world

import (
	"bytes"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"time"

	ocispec "github.com/opencontainers/image-spec/specs-go/v1"

	"github.com/dockchains/dockchain/internal/sockets"
)

const localRegistry = "http://127.0.0.1:5000/v2/"

// Push pushes an image to the node's registry as REPO:TAG, and returns it with that name.
func (m *Member) Push(name string, img *Image) *Image {
	m.w.t.Helper()
	m.w.Logf("%s pushes %s", m, name)
	m.pushManifest(name, img.Root)
	return &Image{Layout: img.Layout, Name: name}
}

// pushManifest pushes a manifest or an index, after everything that it lists.
func (m *Member) pushManifest(name string, root ocispec.Descriptor) {
	m.w.t.Helper()
	repo, _ := splitName(name)
	body := m.w.blob(root.Digest)
	parsed, err := parseManifest(body)
	m.w.must(err)
	for _, child := range parsed.Manifests {
		m.pushManifest(repo+"@"+child.Digest.String(), child)
	}
	if parsed.Manifests == nil {
		for _, b := range append(parsed.Layers, parsed.Config) {
			m.send(http.MethodPost, localRegistry+repo+"/blobs/uploads/?digest="+b.Digest.String(), "", m.w.blob(b.Digest))
		}
	}
	status, answer := m.putManifest(name, root.MediaType, body)
	if status != http.StatusCreated {
		m.w.t.Fatalf("pushing %s: status %d: %s", name, status, answer)
	}
}

// Mount tries to push img as REPO:TAG without uploading a blob. Pull that name to see what it has achieved.
func (m *Member) Mount(name string, img *Image) {
	repo, _ := splitName(name)
	source, _ := splitName(img.Name)
	for d := range img.Blobs {
		for _, from := range []string{"&from=" + source, ""} {
			m.send(http.MethodPost, localRegistry+repo+"/blobs/uploads/?mount="+d.String()+from, "", nil)
		}
	}
	m.putManifest(name, img.Root.MediaType, m.w.blob(img.Root.Digest))
}

func (m *Member) putManifest(name, mediaType string, body []byte) (status int, answer []byte) {
	repo, tag := splitName(name)
	return m.send(http.MethodPut, localRegistry+repo+"/manifests/"+tag, mediaType, body)
}

// send sends a request from the member's machine.
func (m *Member) send(method, url, contentType string, body []byte) (status int, answer []byte) {
	m.w.t.Helper()
	req, err := http.NewRequestWithContext(m.w.t.Context(), method, url, bytes.NewReader(body))
	m.w.must(err)
	req.Header.Set("Content-Type", contentType)
	transport := &http.Transport{DialContext: sockets.DialFunc(m.Host, net.Dialer{}), DisableKeepAlives: true}
	res, err := transport.RoundTrip(req)
	m.w.must(err)
	defer res.Body.Close()
	answer, err = io.ReadAll(res.Body)
	m.w.must(err)
	return res.StatusCode, answer
}

// StoreInContainerd writes img into the folder of the setting ContainerdContent, as a pull without the node does.
func (m *Member) StoreInContainerd(img *Image) {
	m.w.t.Helper()
	dir := filepath.Join(m.Config.Storage.ContainerdContent, "blobs", "sha256")
	m.w.must(os.MkdirAll(dir, 0o755))
	for d := range img.Blobs {
		file := filepath.Join(dir, d.Encoded())
		m.w.must(os.WriteFile(file, m.w.blob(d), 0o644))
		m.w.must(os.Chtimes(file, time.Time{}, time.Now())) // the kernel knows only real time
	}
}
