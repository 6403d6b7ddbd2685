package imageio

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/transport/engine"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upstream"
)

// Reader hashes images in place, without importing them. It implements [trustpolicy.Reader].
type Reader struct {
	blobs      *blobs.Store
	registries *upstream.Client
}

// NewReader returns a Reader.
func NewReader(store *blobs.Store, registries *upstream.Client) Reader {
	return Reader{store, registries}
}

// Read computes the digests of the image at source: in a registry, an OCI layout, an archive, the blob store or
// Docker. insecure allows plain HTTP and unverified TLS for a registry.
func (r Reader) Read(
	ctx context.Context, source string, insecure bool, report progressFunc,
) (trustpolicy.Image, error) {
	kind, rest, _ := strings.Cut(source, ":")
	if kind == "blobs" {
		root, err := storedRoot(r.blobs, rest)
		return trustpolicy.Image{Root: root.Digest}, err
	}
	h, err := transport.NewHasher()
	if err != nil {
		return trustpolicy.Image{}, err
	}
	var img trustpolicy.Image
	switch {
	case kind == "docker" && strings.HasPrefix(rest, "//"):
		img, err = r.fromRegistry(ctx, h, strings.TrimPrefix(rest, "//"), insecure, report)
	case kind == "oci" || kind == "docker-archive" || kind == "oci-archive":
		ctx, path, name := resolvePath(ctx, rest)
		img, err = hashResult(h.HashPath(ctx, path, name, report))
		img.InFile = true
	default:
		img, err = r.fromEngine(ctx, strings.TrimPrefix(source, publish.EngineTransport+":"), report)
	}
	return img, errors.Join(err, h.Close())
}

// hashResult converts the outcome of hashing an image into a trustpolicy.Image. If err means that the image was
// tampered with, it goes into the Altered field. Any other error is returned.
func hashResult(p transport.Passed, err error) (trustpolicy.Image, error) {
	if transport.IsAltered(err) {
		return trustpolicy.Image{Altered: err}, nil
	}
	return trustpolicy.ImageOf(p), err
}

func (r Reader) fromRegistry(
	ctx context.Context, h *transport.Hasher, name string, insecure bool, report progressFunc,
) (trustpolicy.Image, error) {
	opts := transport.RegistryOptions{Insecure: insecure, Upstream: r.registries}
	root, err := transport.ReadRegistry(ctx, name, opts, h, report)
	var p transport.Passed
	if err == nil {
		p, err = h.Check(ctx, root)
	}
	img, err := hashResult(p, err)
	img.Names = []string{name}
	return img, err
}

func (r Reader) fromEngine(ctx context.Context, ref string, report progressFunc) (trustpolicy.Image, error) {
	e, err := openForExport(ctx, r.blobs.Open, r.registries)
	if err != nil {
		return trustpolicy.Image{}, err
	}
	defer e.Close()
	img, err := e.Image(ctx, ref)
	if errors.Is(err, api.ErrNoSuchImage) {
		err = fmt.Errorf("%w: %w", api.ErrNotFound, err)
	}
	if err != nil {
		return trustpolicy.Image{}, err
	}
	if name, err := transport.DockerName(ref); err == nil && slices.Contains(img.Names, name) {
		img.Names = []string{name} // other trust rules may apply to the image's other names
	} else if strings.Contains(ref, "@") {
		img.Names = append(img.Names, ref)
	}
	var out trustpolicy.Image
	err = e.Hash(ctx, []engine.Image{img}, report, func(img engine.Image, p transport.Passed, err error) {
		out = engineResult(img, p, err)
	})
	return out, err
}

// engineResult converts the outcome of hashing a Docker Engine image into a trustpolicy.Image. err goes into Altered
// if the image was tampered with, and into Unread otherwise.
func engineResult(img engine.Image, p transport.Passed, err error) trustpolicy.Image {
	out := trustpolicy.Image{ID: img.ID, Names: img.Names, Origins: img.Origins, Root: p.Root.Digest, Configs: p.Configs}
	out.Indexes = p.Indexes
	if engine.IsAltered(err) {
		out.Altered = err
	} else {
		out.Unread = err
	}
	return out
}

// ReadEngine hashes every image in the Docker Engine, and calls found for each.
func (r Reader) ReadEngine(ctx context.Context, report func(done, total int64), found func(trustpolicy.Image)) error {
	e, err := openForExport(ctx, r.blobs.Open, r.registries)
	if err != nil {
		return err
	}
	defer e.Close()
	all, err := e.Images(ctx)
	if err != nil {
		return err
	}
	total, done := engine.SizeOf(all), int64(0)
	last := map[string]int64{}
	known := map[digest.Digest]bool{}
	err = e.Hash(ctx, all, func(item string, now, _ int64) {
		done += max(0, now-last[item])
		last[item] = now
		report(min(done, total), total)
	}, func(img engine.Image, p transport.Passed, err error) {
		known[img.ID] = true
		if !errors.Is(err, api.ErrNoSuchImage) {
			found(engineResult(img, p, err))
		}
	})
	if !errors.Is(err, engine.ErrNoEngine) || len(known) == 0 {
		return err
	}
	for _, img := range all { // the Engine stopped: keep the results, and report the rest as unread
		if !known[img.ID] {
			found(engineResult(img, transport.Passed{}, err))
		}
	}
	return nil
}
