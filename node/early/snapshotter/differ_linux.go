package snapshotter

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	diffapi "github.com/containerd/containerd/api/services/diff/v1"
	"github.com/containerd/containerd/api/types"
	"github.com/containerd/containerd/v2/core/images"
	"github.com/containerd/containerd/v2/pkg/namespaces"
	"github.com/opencontainers/go-digest"
	ocispec "github.com/opencontainers/image-spec/specs-go/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/dockchains/dockchain/node/image/layerindex"
)

// A differ applies layers for containerd. It keeps a layer as a mounted tar where it can, and hands all other requests
// back to containerd.
type differ struct {
	diffapi.UnimplementedDiffServer
	snapshots  *Snapshotter
	containerd diffapi.DiffClient
	passes     *passes
	log        *slog.Logger

	handedBack sync.Map // the requests that containerd is working on, as text
}

var errOrdinary = errors.New("containerd must unpack it")

// Apply implements [diffapi.DiffServer]. containerd compares the digest in the response with the layer's diff ID before
// it commits the snapshot.
func (d *differ) Apply(ctx context.Context, req *diffapi.ApplyRequest) (*diffapi.ApplyResponse, error) {
	key := fmt.Sprint(req.GetDiff().GetDigest(), req.GetMounts())
	if _, ok := d.handedBack.Load(key); ok { // containerd then tries its next differ
		return nil, status.Error(codes.Unimplemented, errOrdinary.Error())
	}
	namespace, _ := namespaces.Namespace(ctx)
	ctx = namespaces.WithNamespace(ctx, namespace)
	t, err := d.mount(ctx, namespace, req)
	if err == nil {
		applied := &types.Descriptor{MediaType: ocispec.MediaTypeImageLayer, Digest: t.DiffID.String(), Size: t.Size}
		return &diffapi.ApplyResponse{Applied: applied}, nil
	}
	if !errors.Is(err, errOrdinary) && ctx.Err() == nil {
		d.log.Info("containerd unpacks a layer", "digest", req.GetDiff().GetDigest(), "reason", err)
	}
	d.handedBack.Store(key, true)
	defer d.handedBack.Delete(key)
	return d.containerd.Apply(ctx, req, grpc.WaitForReady(true))
}

// mount makes the snapshot of req a link to its layer's tar. On failure, the snapshot is unchanged.
func (d *differ) mount(ctx context.Context, namespace string, req *diffapi.ApplyRequest) (t Tar, _ error) {
	s, diff := d.snapshots, req.GetDiff()
	key, ok := s.unpackTarget(ctx, req.GetMounts())
	if !ok {
		return t, errOrdinary
	}
	d.passes.noteApply(key)
	if !isPlainLayer(diff.GetMediaType()) {
		return t, fmt.Errorf("it has the media type %.100q", diff.GetMediaType())
	}
	if err := s.tars.CheckCapacity(); err != nil {
		return t, err
	}
	blob := ocispec.Descriptor{Digest: digest.Digest(diff.GetDigest()), Size: diff.GetSize()}
	_, chain, _ := strings.Cut(key, " ") // see isUnpackKey
	// No pass begins for a 32-bit image, so most pulls need no second lookup.
	if !d.passes.hasBegun(namespace, blob.Digest) && s.content.is32Bit(ctx, chain) {
		return t, layerindex.Err32Bit
	}
	t, err := d.passes.take(ctx, namespace, blob)
	if err != nil {
		return t, err
	}
	defer t.discard()
	err = s.Adopt(ctx, key, t)
	if errors.Is(err, ErrLowerPending) {
		err = s.wait(ctx, key)
		if err == nil {
			err = s.Adopt(ctx, key, t)
		}
	}
	return t, err
}

// isPlainLayer reports whether a layer needs none of containerd's stream processors, as an encrypted one does.
func isPlainLayer(mediaType string) bool {
	return slices.Contains([]string{
		ocispec.MediaTypeImageLayer, ocispec.MediaTypeImageLayerGzip, ocispec.MediaTypeImageLayerZstd,
		images.MediaTypeDockerSchema2Layer, images.MediaTypeDockerSchema2LayerGzip, images.MediaTypeDockerSchema2LayerZstd,
	}, mediaType)
}

// unpackTarget returns the key of the snapshot with these mounts, if it is empty and was prepared to unpack a layer.
func (s *Snapshotter) unpackTarget(ctx context.Context, mounts []*types.Mount) (key string, ok bool) {
	if len(mounts) != 1 {
		return "", false
	}
	dir := mounts[0].GetSource()
	for _, option := range mounts[0].GetOptions() {
		if upper, ok := strings.CutPrefix(option, "upperdir="); ok {
			dir = upper
		}
	}
	id := filepath.Base(filepath.Dir(dir))
	if dir != s.dirOf(id) || linkTarget(dir) != "" {
		return "", false
	}
	key, err := s.keyOf(ctx, id)
	if err != nil {
		return "", false
	}
	_, info, err := s.find(ctx, key)
	_, name := splitKey(ctx, key)
	use := useOf(name, info.Labels)
	files, listErr := os.ReadDir(dir)
	return key, err == nil && listErr == nil && len(files) == 0 && use.Unpacking && !use.Mapped
}
