package snapshotter

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"io"
	"os"
	"slices"
	"sync/atomic"
	"time"

	introspectionapi "github.com/containerd/containerd/api/services/introspection/v1"
	"github.com/containerd/containerd/v2/core/content"
	"github.com/containerd/containerd/v2/core/content/proxy"
	"github.com/containerd/containerd/v2/core/images"
	"github.com/containerd/containerd/v2/pkg/namespaces"
	"github.com/containerd/errdefs"
	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/identity"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"google.golang.org/grpc"

	"github.com/dockchains/dockchain/internal/retry"
	"github.com/dockchains/dockchain/node/early/mountpaths"
	"github.com/dockchains/dockchain/node/image/layerindex"
	"github.com/dockchains/dockchain/node/store/contentstore"
)

const (
	// maxRecentManifests limits the manifests in which pulledLayers looks.
	maxRecentManifests = 32
	// maxDocumentSize limits a manifest or config, in bytes.
	maxDocumentSize = 4 << 20
	// is32Bit looks for a config in the newest maxRecentBlobs blobs of up to maxConfigSize bytes.
	maxRecentBlobs, maxConfigSize = 128, 256 << 10
	// lookupTimeout limits pulledLayers and is32Bit, for which containerd waits.
	lookupTimeout = 2 * time.Second
)

// followBackoff paces the checks of a download. containerd has no events for that.
var followBackoff = retry.Backoff{Min: 2 * time.Millisecond, Max: 50 * time.Millisecond}

// A Content reads containerd's content store. It uses the files where it can see them, because only those show a download
// in progress, and otherwise the API. Callers verify what they read.
type Content struct {
	conn  *grpc.ClientConn
	store content.Store
	root  atomic.Pointer[string]
}

// OpenContent returns containerd's content store. It connects on first use.
func (c Containerd) OpenContent() (*Content, error) {
	conn, err := c.dial()
	if err != nil {
		return nil, err
	}
	return &Content{conn: conn, store: proxy.NewContentStore(conn)}, nil
}

// Close undoes OpenContent.
func (c *Content) Close() error { return c.conn.Close() }

// plugin returns containerd's plugin that matches a filter, or nil.
func (c *Content) plugin(ctx context.Context, filter string) *introspectionapi.Plugin {
	req := &introspectionapi.PluginsRequest{Filters: []string{filter}}
	list, err := introspectionapi.NewIntrospectionClient(c.conn).Plugins(ctx, req)
	if err != nil || len(list.GetPlugins()) == 0 {
		return nil
	}
	return list.GetPlugins()[0]
}

// dir returns the store's directory, or "" if it is unknown.
func (c *Content) dir(ctx context.Context) string {
	if root := c.root.Load(); root != nil {
		return *root
	}
	root := c.plugin(ctx, "type==io.containerd.content.v1").GetExports()["root"]
	if root != "" {
		c.root.Store(&root)
	}
	return root
}

func (c *Content) pulledLayers(ctx context.Context, namespace, chain string) ([]ocispec.Descriptor, error) {
	ctx, cancel := context.WithTimeout(namespaces.WithNamespace(ctx, namespace), lookupTimeout)
	defer cancel()
	if c.plugin(ctx, "id=="+mountpaths.DifferName) == nil {
		return nil, errors.New("containerd is not configured to use the differ")
	}
	all, err := c.newest(ctx, maxDocumentSize, `labels."containerd.io/gc.ref.content.config"`)
	for _, info := range all[:min(len(all), maxRecentManifests)] {
		switch layers, architecture := c.layersFrom(ctx, info, digest.Digest(chain)); {
		case layerindex.Is32Bit(architecture):
			return nil, layerindex.Err32Bit
		case layers != nil:
			return layers, nil
		}
	}
	return nil, cmp.Or[error](err, errdefs.ErrNotFound)
}

// is32Bit reports whether the newest image that has the layer with a chain ID is known to be for a 32-bit platform. It
// tries each small blob as a config, because BuildKit does not label the manifests of its base images.
func (c *Content) is32Bit(ctx context.Context, chain string) bool {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	all, _ := c.newest(ctx, maxConfigSize) // reading the layer reports a broken store
	for _, info := range all[:min(len(all), maxRecentBlobs)] {
		chains, architecture := c.readConfig(ctx, ocispec.Descriptor{Digest: info.Digest, Size: info.Size})
		if slices.Contains(chains, digest.Digest(chain)) {
			return layerindex.Is32Bit(architecture)
		}
	}
	return false
}

// newest returns the blobs of up to maxSize bytes that match filters, newest first.
func (c *Content) newest(ctx context.Context, maxSize int64, filters ...string) (all []content.Info, err error) {
	err = c.store.Walk(ctx, func(info content.Info) error {
		if info.Size <= maxSize {
			all = append(all, info)
		}
		return nil
	}, filters...)
	slices.SortFunc(all, func(a, b content.Info) int { return b.UpdatedAt.Compare(a.UpdatedAt) })
	return all, err
}

// layersFrom returns the layer of a manifest with a chain ID, those above it and their architecture, or nothing.
func (c *Content) layersFrom(ctx context.Context, info content.Info, chain digest.Digest) ([]ocispec.Descriptor, string) {
	root := ocispec.Descriptor{MediaType: ocispec.MediaTypeImageManifest, Digest: info.Digest, Size: info.Size}
	m, err := images.Manifest(ctx, c.store, root, nil)
	if err != nil || m.Config.Size > maxDocumentSize {
		return nil, ""
	}
	chains, architecture := c.readConfig(ctx, m.Config)
	i := slices.Index(chains, chain)
	if i < 0 || len(chains) != len(m.Layers) {
		return nil, ""
	}
	return m.Layers[i:], architecture
}

// readConfig returns the chain IDs and the architecture of an image, or nothing if blob is no image's config.
func (c *Content) readConfig(ctx context.Context, blob ocispec.Descriptor) (chains []digest.Digest, architecture string) {
	b, err := content.ReadBlob(ctx, c.store, blob)
	if err != nil {
		return nil, ""
	}
	var config ocispec.Image
	if err := json.Unmarshal(b, &config); err != nil {
		return nil, ""
	}
	return identity.ChainIDs(config.RootFS.DiffIDs), config.Architecture
}

// OpenBlob opens a blob that a namespace has.
func (c *Content) OpenBlob(ctx context.Context, namespace string, blob ocispec.Descriptor) (io.ReadCloser, error) {
	if err := blob.Digest.Validate(); err != nil {
		return nil, err
	}
	r, err := c.store.ReaderAt(namespaces.WithNamespace(ctx, namespace), blob) // it needs no Close
	if err != nil {
		return nil, err
	}
	if f, err := os.Open(contentstore.BlobPath(c.dir(ctx), blob.Digest)); err == nil {
		return f, nil
	}
	return io.NopCloser(bufio.NewReaderSize(content.NewReader(r), 2<<20)), nil
}

func (c *Content) follow(ctx context.Context, namespace string, blob ocispec.Descriptor) (io.ReadCloser, error) {
	if err := blob.Digest.Validate(); err != nil {
		return nil, err
	}
	root := c.dir(ctx)
	_, err := os.Stat(root)
	seesFiles, stored := err == nil, contentstore.BlobPath(root, blob.Digest)
	for pause := time.Duration(0); retry.Sleep(ctx, pause); pause = followBackoff.Next(pause) {
		if !seesFiles {
			if r, err := c.OpenBlob(ctx, namespace, blob); !errdefs.IsNotFound(err) {
				return r, err
			}
		} else if f, err := os.Open(cmp.Or(contentstore.IngestPath(root, blob.Digest), stored)); err == nil {
			return &growingFile{ctx: ctx, file: f, stored: stored, left: blob.Size}, nil
		}
	}
	return nil, ctx.Err()
}

// A growingFile reads a download of containerd. It fails if another download stores the blob first.
type growingFile struct {
	ctx    context.Context
	file   *os.File
	stored string // the path of the complete blob
	left   int64
}

func (g *growingFile) Read(b []byte) (int, error) {
	for pause, isStored := time.Duration(0), false; g.left > 0; pause = followBackoff.Next(pause) {
		n, err := g.file.Read(b)
		g.left -= int64(n)
		switch {
		case !errors.Is(err, io.EOF):
			return n, err
		case isStored:
			return 0, io.ErrUnexpectedEOF
		case !retry.Sleep(g.ctx, pause):
			return 0, g.ctx.Err()
		}
		_, err = os.Stat(g.stored)
		isStored = err == nil
	}
	return 0, io.EOF
}

func (g *growingFile) Close() error { return g.file.Close() }
