package snapshotter

import (
	"bufio"
	"cmp"
	"context"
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

	"github.com/dockchains/dockchain/internal/contentdir"
	"github.com/dockchains/dockchain/internal/early/mountpaths"
	"github.com/dockchains/dockchain/internal/retry"
)

const (
	// maxRecentManifests limits the manifests in which pulledLayers looks.
	maxRecentManifests = 32
	// maxDocumentSize limits a manifest or config, in bytes.
	maxDocumentSize = 4 << 20
	// lookupTimeout limits pulledLayers, for which containerd waits.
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
	var all []content.Info
	err := c.store.Walk(ctx, func(info content.Info) error {
		all = append(all, info)
		return nil
	}, `labels."containerd.io/gc.ref.content.config"`)
	slices.SortFunc(all, func(a, b content.Info) int { return b.UpdatedAt.Compare(a.UpdatedAt) })
	for _, info := range all[:min(len(all), maxRecentManifests)] {
		if layers := c.layersFrom(ctx, info, digest.Digest(chain)); layers != nil {
			return layers, nil
		}
	}
	return nil, cmp.Or[error](err, errdefs.ErrNotFound)
}

// layersFrom returns the layer of a manifest with a chain ID and those above it, or nil.
func (c *Content) layersFrom(ctx context.Context, info content.Info, chain digest.Digest) []ocispec.Descriptor {
	if info.Size > maxDocumentSize {
		return nil
	}
	root := ocispec.Descriptor{MediaType: ocispec.MediaTypeImageManifest, Digest: info.Digest, Size: info.Size}
	m, err := images.Manifest(ctx, c.store, root, nil)
	if err != nil || m.Config.Size > maxDocumentSize {
		return nil
	}
	diffIDs, _ := images.RootFS(ctx, c.store, m.Config) // artifacts have none
	i := slices.Index(identity.ChainIDs(diffIDs), chain)
	if i < 0 || len(diffIDs) != len(m.Layers) {
		return nil
	}
	return m.Layers[i:]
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
	if f, err := os.Open(contentdir.Blob(c.dir(ctx), blob.Digest)); err == nil {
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
	seesFiles, stored := err == nil, contentdir.Blob(root, blob.Digest)
	for pause := time.Duration(0); retry.Sleep(ctx, pause); pause = followBackoff.Next(pause) {
		if !seesFiles {
			if r, err := c.OpenBlob(ctx, namespace, blob); !errdefs.IsNotFound(err) {
				return r, err
			}
		} else if f, err := os.Open(cmp.Or(contentdir.Ingest(root, blob.Digest), stored)); err == nil {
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
