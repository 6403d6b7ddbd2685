package engine

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/moby/moby/client"
	"github.com/moby/moby/client/pkg/versions"
	"github.com/opencontainers/go-digest"
	"golang.org/x/sync/errgroup"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/image"
)

// Image describes an image in the Engine.
type Image struct {
	ID      digest.Digest
	Names   []string // the image's names, as docker images lists them; empty if it is untagged
	Origins []string // registry references (REPO@DIGEST) the image was pulled from or pushed to
	Size    int64    // uncompressed size of the image, in bytes

	pulled     bool     // whether Docker's containerd image store recorded the image as pulled
	pulledFrom []string // repositories that the image was pulled from; only newer Engines report them

	layers []digest.Digest // digests of the uncompressed layers (diff IDs), base layer first
	sizes  []int64         // sizes of the non-empty layers, base layer first

	classic bool // whether it is in Docker's classic image store, which recreates blobs for each docker save

	root *image.Descriptor // its index or manifest; only the containerd image store reports it, from Docker 28 on

	// manifests lists the manifests of all the image's platforms, pulled or not. Only the containerd image store
	// reports platforms, from Docker 28 on.
	manifests []image.Descriptor
	variants  []variant // the image's platforms that Docker has locally
	sparse    bool      // whether Docker lacks some of the content that the image's index lists
}

// maxConcurrentRequests limits parallel requests to the Engine.
const maxConcurrentRequests = 8

// Image describes one image: ref is a name as the docker command takes it, or an id.
func (e *Engine) Image(ctx context.Context, ref string) (Image, error) {
	img, err := e.inspect(ctx, ref)
	if err != nil {
		return Image{}, fmt.Errorf("asking the Docker Engine for %s: %w", ref, err)
	}
	return img, nil
}

// listsManifests reports whether the Engine can list the platforms of an image, as Docker 28 and later can.
func (e *Engine) listsManifests() bool {
	return versions.GreaterThanOrEqualTo(e.api.ClientVersion(), "1.48")
}

func (e *Engine) inspect(ctx context.Context, ref string) (Image, error) {
	got, err := e.api.ImageInspect(ctx, ref, client.ImageInspectWithManifests(e.listsManifests()))
	if err != nil {
		return Image{}, imageError(err)
	}
	img := Image{
		ID:      digest.Digest(got.ID),
		Names:   realNames(got.RepoTags),
		Origins: realNames(got.RepoDigests),
		Size:    got.Size,
		classic: got.GraphDriver != nil && len(got.GraphDriver.Data) > 0,
	}
	if got.Descriptor != nil && image.CheckDescriptor(*got.Descriptor) == nil {
		img.root = got.Descriptor
	}
	img.setPlatforms(got.Manifests)
	if got.Identity != nil {
		for _, pull := range got.Identity.Pull {
			img.pulledFrom = append(img.pulledFrom, pull.Repository)
		}
	}
	for _, l := range got.RootFS.Layers {
		img.layers = append(img.layers, digest.Digest(l))
	}
	return img, nil
}

// realNames drops the "<none>" placeholders that old Engines return.
func realNames(names []string) []string {
	return slices.DeleteFunc(slices.Clone(names), func(n string) bool { return strings.HasPrefix(n, "<none>") })
}

// Images lists the images that docker images shows, without duplicates. Images removed during the call are skipped.
func (e *Engine) Images(ctx context.Context) ([]Image, error) {
	list, err := e.api.ImageList(ctx, client.ImageListOptions{})
	if err != nil {
		return nil, fmt.Errorf("listing the images of the Docker Engine: %w", err)
	}
	all := make([]Image, len(list.Items))
	g, gctx := errgroup.WithContext(ctx)
	g.SetLimit(maxConcurrentRequests)
	for i, item := range list.Items {
		g.Go(func() error {
			img, err := e.Image(gctx, item.ID)
			switch {
			case errors.Is(err, api.ErrNoSuchImage) && e.isRemoved(gctx, digest.Digest(item.ID)):
				return nil
			case gctx.Err() != nil:
				return context.Cause(gctx)
			case err != nil: // exporting the image will report the error
				img = Image{ID: digest.Digest(item.ID), Names: realNames(item.RepoTags), Origins: realNames(item.RepoDigests), Size: item.Size}
			}
			history, err := e.api.ImageHistory(gctx, item.ID)
			if err == nil {
				for _, h := range slices.Backward(history.Items) {
					if h.Size > 0 {
						img.sizes = append(img.sizes, h.Size)
					}
				}
			}
			all[i] = img
			return nil
		})
	}
	if err := g.Wait(); err != nil {
		return nil, err
	}
	all = slices.DeleteFunc(all, func(img Image) bool { return img.ID == "" })
	slices.SortFunc(all, func(a, b Image) int { return cmp.Compare(a.ID, b.ID) })
	return slices.CompactFunc(all, func(a, b Image) bool { return a.ID == b.ID }), nil
}

// IsPulled reports whether the image was pulled from or pushed to a registry. With the containerd image store, even
// local builds have Origins, and only newer Engines report the difference.
func (img Image) IsPulled() bool {
	return img.pulled || slices.ContainsFunc(img.Origins, func(origin string) bool {
		_, d, _ := strings.Cut(origin, "@")
		return d != string(img.ID)
	})
}

// Named lists the Engine's images like [Engine.Images], but omits layer information, which makes it much faster. known
// holds earlier results of [Image.IsPulled] by image ID; those images are not inspected again.
func (e *Engine) Named(ctx context.Context, known map[digest.Digest]bool) ([]Image, error) {
	list, err := e.api.ImageList(ctx, client.ImageListOptions{})
	if err != nil {
		return nil, fmt.Errorf("listing the images of the Docker Engine: %w", err)
	}
	all := make([]Image, len(list.Items))
	for i, item := range list.Items {
		img := Image{ID: digest.Digest(item.ID), Names: realNames(item.RepoTags), Origins: realNames(item.RepoDigests), Size: item.Size}
		if was, ok := known[img.ID]; ok {
			img.pulled = was
		} else if len(img.Names) > 0 && len(img.Origins) > 0 && !img.IsPulled() {
			got, err := e.api.ImageInspect(ctx, item.ID)
			img.pulled = err == nil && got.Identity != nil && len(got.Identity.Pull) > 0
		}
		all[i] = img
	}
	return all, nil
}

// sharedBytes returns a lower bound for the size of the layers that two images share.
func (img Image) sharedBytes(other Image) (n int64) {
	common := commonLayers(img.layers, other.layers)
	// sizes omits empty layers, so assume that all of them are among the shared ones.
	for i := range min(len(img.sizes), common-(len(img.layers)-len(img.sizes))) {
		n += img.sizes[i]
	}
	return n
}

// maxBatchBytes limits the total size of the images requested in one archive (docker save). Before version 25, Docker
// writes the whole archive to disk before sending it.
const maxBatchBytes = 4 << 30

// maxBatchImages is the maximum number of images requested from the Docker Engine in one archive (docker save).
const maxBatchImages = 200

// batches splits the images into groups, each for one docker save. It keeps images with shared layers together, so
// that Docker sends those layers once.
func batches(all []Image) (out [][]Image) {
	all = slices.Clone(all)
	slices.SortStableFunc(all, func(a, b Image) int { return slices.Compare(a.layers, b.layers) })
	var size int64
	for i, img := range all {
		more := img.Size
		if i > 0 {
			more -= img.sharedBytes(all[i-1])
		}
		if i == 0 || size+more > maxBatchBytes || len(out[len(out)-1]) == maxBatchImages {
			out, size, more = append(out, nil), 0, img.Size
		}
		size += more
		out[len(out)-1] = append(out[len(out)-1], img)
	}
	return out
}

// SizeOf estimates how many bytes Docker sends when the images are exported. A layer shared by images in the same
// docker save archive counts once.
func SizeOf(all []Image) (n int64) {
	for _, batch := range batches(all) {
		for i, img := range batch {
			n += img.Size
			if i > 0 {
				n -= img.sharedBytes(batch[i-1])
			}
		}
	}
	return n
}
