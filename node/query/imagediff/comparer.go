package imagediff

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/ledger"
	"github.com/dockchains/dockchain/node/api"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/cache/mirror"
	"github.com/dockchains/dockchain/node/cache/pulled"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/pull"
	"github.com/dockchains/dockchain/node/release/publish"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store/blobs"
	"github.com/dockchains/dockchain/node/traffic/access"
	"github.com/dockchains/dockchain/node/traffic/peers"
	"github.com/dockchains/dockchain/node/traffic/transfers"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/trust/trustpolicy"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Deps are the dependencies of [Comparer].
type Deps struct {
	Blobs     *blobs.Store
	Ledger    *ledger.Ledger
	Net       peers.Network
	Catalog   *authorlog.Catalog
	Syncer    *authorlog.Syncer
	Inventory *seed.Inventory
	Publisher *publish.Publisher
	Pulled    *pulled.Index
	Puller    *mirror.Puller
	Approver  *trustpolicy.Approver
	Pulls     *pull.Service
	Storage   kv.Bucket // has the records of images loaded into Docker
	// EngineNames returns the id and all names of an image in the Docker Engine. It may be nil.
	EngineNames func(ctx context.Context, ref string) (id string, names []string, err error)
}

// Comparer compares images.
type Comparer struct {
	deps  Deps
	slots chan struct{} // limits concurrent comparisons, each of which may need 1 GB of memory
}

// New returns a Comparer.
func New(deps Deps) *Comparer { return &Comparer{deps, make(chan struct{}, 2)} }

// openImage is an image opened for reading. The blobs of releases and registry images are fetched on demand.
type openImage struct {
	root    image.Descriptor
	open    func(context.Context, digest.Digest) (io.ReadCloser, error)
	name    string        // AUTHOR-ID/REPO or HOST/REPO; "" for an image from a file or from Docker
	source  string        // where the image was imported from; "" if the node serves it
	release *index.Record // nil if the image is not a release in a local log
}

// open opens the image target: a release in an author's log if one is known, and otherwise an image in a file, a
// registry or Docker. It skips the trust policy, because users compare an image before they decide to sign it.
// insecure allows plain HTTP and unverified TLS for registries.
func (c *Comparer) open(
	ctx context.Context, lease *blobs.Lease, target string, insecure bool, report func(api.Progress),
) (img openImage, err error) {
	name, inRegistry := strings.CutPrefix(target, "docker://")
	isThirdParty := c.deps.Puller.IsThirdParty(name) && c.deps.Net.IsOnline() && !insecure
	switch {
	case target == "":
		return img, fmt.Errorf("%w: an image is missing", api.ErrBadRequest)
	case isThirdParty && (inRegistry || (!trustpolicy.IsSource(target) && strings.Contains(name, "@"))):
		return c.openUpstream(ctx, name)
	case trustpolicy.IsSource(target):
		return c.openImported(ctx, lease, target, insecure, report)
	}
	c.deps.Syncer.RequireImage(ctx, target)
	t, notReleased := c.deps.Catalog.MovedTarget(target)
	if notReleased == nil {
		if img, notReleased = c.openRelease(ctx, t); !api.IsNoRelease(notReleased) || t.Magnet != nil {
			return img, notReleased
		}
	}
	img, err = c.openImported(ctx, lease, target, insecure, report)
	switch isAbsent := api.IsNoRelease(err) || errors.Is(err, api.ErrNoEngine); {
	case isAbsent && isThirdParty:
		return c.openUpstream(ctx, name)
	case isAbsent && c.deps.Puller.IsThirdParty(name):
		return c.openImported(ctx, lease, "docker://"+name, insecure, report)
	case isAbsent && strings.Contains(target, "/"):
		return img, notReleased
	}
	return img, err
}

// openSide opens target, one of the two images that req compares. If the image is in Docker and some of its platforms
// are missing there, it opens only req.Platform.
func (c *Comparer) openSide(
	ctx context.Context, lease *blobs.Lease, target string, req api.DiffRequest, report func(api.Progress),
) (openImage, error) {
	img, err := c.open(ctx, lease, target, req.Insecure, report)
	if !errors.Is(err, api.ErrSomePlatforms) || req.Platform == "" {
		return img, err
	}
	root, err := c.deps.Publisher.ImportPlatform(ctx, lease, target, req.Platform, report)
	return openImage{root: root, open: c.openLocalBlob, source: target}, api.SpaceError(err)
}

func (c *Comparer) openLocalBlob(_ context.Context, d digest.Digest) (io.ReadCloser, error) {
	c.deps.Blobs.CheckLater(d)
	return c.deps.Blobs.Open(d)
}

func (c *Comparer) openImported(
	ctx context.Context, lease *blobs.Lease, source string, insecure bool, report func(api.Progress),
) (openImage, error) {
	root, err := c.deps.Publisher.Import(ctx, lease, source, insecure, report)
	return openImage{root: root, open: c.openLocalBlob, source: source}, api.SpaceError(err)
}

func (c *Comparer) openUpstream(ctx context.Context, name string) (openImage, error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return openImage{}, fmt.Errorf("%w: %w", api.ErrBadRequest, err)
	}
	got, err := c.peek(ctx, name)
	return openImage{root: got.Root, name: ref.Name(), open: func(ctx context.Context, d digest.Digest) (io.ReadCloser, error) {
		return c.openBlob(ctx, ref.Name(), d)
	}}, err
}

// openRelease opens the release t. It also opens a revoked release that is stored locally, so that users can see what
// it contained.
func (c *Comparer) openRelease(ctx context.Context, t authorlog.Target) (openImage, error) {
	if img, ok := c.findLocal(ctx, t); ok && img.root.Digest != "" {
		return img, nil
	}
	got, err := c.peek(ctx, t.Text)
	if err != nil {
		if img, ok := c.findLocal(ctx, t); ok && img.release.Revoked != "" {
			return c.openRevoked(img, err)
		}
		return openImage{}, err
	}
	if got.MovedTo != "" {
		return openImage{}, fmt.Errorf("%w: nobody sends %s, which is now %s", api.ErrTimeout, t.Text, got.MovedTo)
	}
	if t.Magnet == nil {
		t.Ref.Tag, t.Ref.Digest = "", got.Root.Digest
	}
	img, _ := c.findLocal(ctx, t)
	img.root, img.open = got.Root, func(ctx context.Context, d digest.Digest) (io.ReadCloser, error) {
		return c.openBlob(ctx, authorlog.RepoName(t), d)
	}
	return img, nil
}

// peek resolves target without downloading its layers.
func (c *Comparer) peek(ctx context.Context, target string) (transfers.Pulled, error) {
	req := transfers.PullRequest{Target: target, Peek: true}
	return c.deps.Pulls.Pull(ctx, req, pull.Options{Requester: access.As(access.Local), SkipRules: pull.InspectOnly})
}

// openBlob opens a blob of the repository AUTHOR-ID/REPO or HOST/REPO.
func (c *Comparer) openBlob(ctx context.Context, name string, d digest.Digest) (io.ReadCloser, error) {
	blob := pull.Blob{Name: name, Digest: d, Resolved: true}
	return c.deps.Pulls.Open(ctx, blob, pull.Options{Requester: access.As(access.Local), SkipRules: pull.InspectOnly})
}

// findLocal looks up the release t in the author logs on this node, and reports whether it exists. The result's root
// descriptor is set only if the complete image is on disk.
func (c *Comparer) findLocal(ctx context.Context, t authorlog.Target) (openImage, bool) {
	records, err := c.deps.Catalog.LocalRecords(ctx, t)
	if err != nil || len(records) == 0 {
		return openImage{}, false
	}
	r := records[0]
	img := openImage{open: c.openLocalBlob, name: string(r.Author) + "/" + r.Repo, release: &r}
	if infohash, err := metainfo.ParseInfohash(r.Infohash); err == nil {
		if held, ok := c.deps.Inventory.Complete(infohash); ok {
			img.root = held.Record.Root
		}
	}
	return img, true
}

// readVerified reads a small blob of the image, such as a manifest or config, and verifies its digest.
func (img openImage) readVerified(ctx context.Context, d image.Descriptor) ([]byte, error) {
	if err := image.CheckDigest(d.Digest); err != nil {
		return nil, err
	}
	r, err := img.open(ctx, d.Digest)
	if err != nil {
		return nil, fmt.Errorf("reading %s: %w", d.Digest, err)
	}
	defer r.Close()
	b, err := io.ReadAll(io.LimitReader(r, image.MaxManifest+1))
	switch {
	case err != nil:
		return nil, fmt.Errorf("reading %s: %w", d.Digest, err)
	case len(b) > image.MaxManifest:
		return nil, fmt.Errorf("%s: %w", d.Digest, image.ErrTooLarge)
	case d.Digest.Algorithm().FromBytes(b) != d.Digest:
		return nil, fmt.Errorf("%w: %s", api.ErrDamaged, d.Digest)
	}
	return b, nil
}

func (img openImage) document(ctx context.Context, d image.Descriptor) (*image.Document, error) {
	b, err := img.readVerified(ctx, d)
	if err != nil {
		return nil, err
	}
	return image.Parse("", b)
}

// openTar returns the uncompressed tar stream of the layer d.
func (img openImage) openTar(ctx context.Context, d image.Descriptor, report func(api.Progress)) (io.ReadCloser, error) {
	packed, err := img.open(ctx, d.Digest)
	if err != nil {
		return nil, err
	}
	plain, _, err := transport.Unpacked(&progressReader{packed, api.Progress{Step: "compare", Item: d.Digest.String(), Total: d.Size}, report})
	if err != nil {
		return nil, errors.Join(err, packed.Close())
	}
	return layerReader{bufio.NewReaderSize(plain, 64<<10), func() error { return errors.Join(plain.Close(), packed.Close()) }}, nil
}

type layerReader struct {
	io.Reader
	close func() error
}

func (u layerReader) Close() error { return u.close() }

type progressReader struct {
	io.Reader
	api.Progress
	report func(api.Progress)
}

func (c *progressReader) Read(b []byte) (int, error) {
	n, err := c.Reader.Read(b)
	c.Done += int64(n)
	c.report(c.Progress)
	return n, err
}
