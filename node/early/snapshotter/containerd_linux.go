package snapshotter

import (
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	imagesapi "github.com/containerd/containerd/api/services/images/v1"
	"github.com/containerd/containerd/v2/core/content"
	"github.com/containerd/containerd/v2/core/content/proxy"
	"github.com/containerd/containerd/v2/core/images"
	"github.com/containerd/containerd/v2/pkg/namespaces"
	"github.com/containerd/platforms"
	"github.com/opencontainers/go-digest"
	"github.com/opencontainers/image-spec/identity"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/credentials/insecure"
)

// Containerd is the path of containerd's socket.
type Containerd string

func (c Containerd) dial() (*grpc.ClientConn, error) {
	// A request of containerd may need this connection right after containerd has restarted.
	const pause = 100 * time.Millisecond
	reconnect := grpc.ConnectParams{Backoff: backoff.Config{BaseDelay: pause, MaxDelay: pause}, MinConnectTimeout: time.Minute}
	return grpc.NewClient("unix:"+string(c), grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(reconnect))
}

// WriteBlob adds a blob to a namespace of the content store, which verifies it. The blob needs no lease: the manifest
// of its image refers to it already.
func (c Containerd) WriteBlob(ctx context.Context, namespace string, blob ocispec.Descriptor, r io.Reader) error {
	conn, err := c.dial()
	if err != nil {
		return err
	}
	defer conn.Close()
	ctx = namespaces.WithNamespace(ctx, namespace)
	if err := content.WriteBlob(ctx, proxy.NewContentStore(conn), "dockchain-"+blob.Digest.Encoded(), r, blob); err != nil {
		return fmt.Errorf("giving %s to containerd: %w", blob.Digest, err)
	}
	return nil
}

// ImagesWith returns the names of the images in a namespace that have the layer with a chain ID.
func (c Containerd) ImagesWith(ctx context.Context, namespace string, chain digest.Digest) (names []string, err error) {
	conn, err := c.dial()
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	ctx = namespaces.WithNamespace(ctx, namespace)
	list, err := imagesapi.NewImagesClient(conn).List(ctx, &imagesapi.ListImagesRequest{})
	if err != nil {
		return nil, fmt.Errorf("listing containerd's images: %w", err)
	}
	store := proxy.NewContentStore(conn)
	for _, listed := range list.GetImages() {
		root := listed.GetTarget()
		img := images.Image{Target: ocispec.Descriptor{
			MediaType: root.GetMediaType(),
			Digest:    digest.Digest(root.GetDigest()),
			Size:      root.GetSize(),
		}}
		diffIDs, _ := img.RootFS(ctx, store, platforms.Default()) // other platforms and artifacts have none
		if slices.Contains(identity.ChainIDs(diffIDs), chain) {
			names = append(names, listed.GetName())
		}
	}
	return names, nil
}

// RemoveImagesWith removes the images of [Containerd.ImagesWith], and returns their names. Their containers stay.
func (c Containerd) RemoveImagesWith(ctx context.Context, namespace string, chain digest.Digest) ([]string, error) {
	names, err := c.ImagesWith(ctx, namespace, chain)
	if err != nil {
		return nil, err
	}
	conn, err := c.dial()
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	for _, name := range names {
		req := &imagesapi.DeleteImageRequest{Name: name, Sync: true}
		if _, err := imagesapi.NewImagesClient(conn).Delete(namespaces.WithNamespace(ctx, namespace), req); err != nil {
			return nil, fmt.Errorf("removing %s: %w", name, err)
		}
	}
	return names, nil
}
