package comparing

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/index"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/internal/logs"
	"github.com/dockchains/dockchain/node/internal/problem"
	"github.com/dockchains/dockchain/node/internal/rules"
	"github.com/dockchains/dockchain/node/internal/transfers"
	"github.com/dockchains/dockchain/node/transport"
	"github.com/dockchains/dockchain/node/upstream"
	"github.com/dockchains/dockchain/p2p/swarm/metainfo"
)

// Comparer compares images.
type Comparer struct {
	*rules.Room
	turns chan struct{} // each comparison may need a gigabyte
}

// New makes one.
func New(r *rules.Room) *Comparer { return &Comparer{r, make(chan struct{}, 2)} }

// opened is an image whose files can be read. Those of releases and registries are fetched when they are.
type opened struct {
	root    image.Descriptor
	open    func(context.Context, digest.Digest) (io.ReadCloser, error)
	name    string        // AUTHOR-ID/REPO or HOST/REPO; "": it is a file's, or Docker's
	release *index.Record // nil: it is none that the logs here have
}

// find opens an image: a release if one is known, and else as publish takes it. The user's rules are not asked, because
// comparing is how people come to sign.
func (c *Comparer) find(ctx context.Context, target string, insecure bool, report func(transfers.Progress)) (img opened, err error) {
	name, inRegistry := strings.CutPrefix(target, "docker://")
	isThirdParty := c.Pullthrough.IsThirdParty(name) && c.Net != nil && !insecure
	switch {
	case target == "":
		return img, fmt.Errorf("%w: an image is missing", problem.ErrBadRequest)
	case isThirdParty && (inRegistry || !rules.IsSource(target) && strings.Contains(name, "@")):
		return c.inRegistry(ctx, name)
	case rules.IsSource(target):
		return c.imported(ctx, target, insecure, report)
	}
	t, notReleased := c.Catalog.MovedTarget(target)
	if notReleased == nil {
		if img, notReleased = c.released(ctx, t); !problem.NoRelease(notReleased) || t.Magnet != nil {
			return img, notReleased
		}
	}
	img, err = c.imported(ctx, target, insecure, report)
	switch isAbsent := problem.NoRelease(err) || errors.Is(err, problem.ErrNoEngine); {
	case isAbsent && isThirdParty:
		return c.inRegistry(ctx, name)
	case isAbsent && c.Pullthrough.IsThirdParty(name):
		return c.imported(ctx, "docker://"+name, insecure, report)
	case isAbsent && strings.Contains(target, "/"):
		return img, notReleased
	}
	return img, err
}

func (c *Comparer) onDisk(_ context.Context, d digest.Digest) (io.ReadCloser, error) {
	return c.Blobs.Open(d)
}

func (c *Comparer) imported(ctx context.Context, source string, insecure bool, report func(transfers.Progress)) (opened, error) {
	root, err := c.Publish.Import(ctx, source, insecure, report)
	return opened{root: root, open: c.onDisk}, problem.SpaceError(err)
}

func (c *Comparer) inRegistry(ctx context.Context, name string) (opened, error) {
	ref, err := upstream.ParseRef(name)
	if err != nil {
		return opened{}, fmt.Errorf("%w: %w", problem.ErrBadRequest, err)
	}
	got, err := c.Pullthrough.Pull(ctx, transfers.PullRequest{Target: name, Peek: true})
	return opened{root: got.Root, name: ref.Name(), open: func(ctx context.Context, d digest.Digest) (io.ReadCloser, error) {
		return c.Pullthrough.OpenUpstream(ctx, ref.Name(), d)
	}}, err
}

// released also opens one that is revoked, if it is here: people want to know what was in it.
func (c *Comparer) released(ctx context.Context, t logs.Target) (opened, error) {
	if img, ok := c.here(ctx, t); ok && img.root.Digest != "" {
		return img, nil
	}
	got, err := c.Pullthrough.Pull(ctx, transfers.PullRequest{Target: t.Text, Peek: true})
	if err != nil {
		return opened{}, err
	}
	if t.Magnet == nil {
		t.Ref.Tag, t.Ref.Digest = "", got.Root.Digest
	}
	img, _ := c.here(ctx, t)
	img.root, img.open = got.Root, func(ctx context.Context, d digest.Digest) (io.ReadCloser, error) {
		return c.Fetch.OpenReleased(ctx, logs.RepoName(t), d, false)
	}
	return img, nil
}

// here finds a release in the logs that are here. It has a root only if it is on the disk whole.
func (c *Comparer) here(ctx context.Context, t logs.Target) (opened, bool) {
	records, err := c.Catalog.RecordsHere(ctx, t)
	if err != nil || len(records) == 0 {
		return opened{}, false
	}
	r := records[0]
	img := opened{open: c.onDisk, name: string(r.Author) + "/" + r.Repo, release: &r}
	if infohash, err := metainfo.ParseInfohash(r.Infohash); err == nil {
		if held, ok := c.Seeding.Holdings.Image(infohash); ok {
			img.root = held.Record.Root
		}
	}
	return img, true
}

// small reads a document of the image, and verifies it.
func (img opened) small(ctx context.Context, d image.Descriptor) ([]byte, error) {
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
		return nil, fmt.Errorf("%w: %s", problem.ErrDamaged, d.Digest)
	}
	return b, nil
}

func (img opened) document(ctx context.Context, d image.Descriptor) (*image.Document, error) {
	b, err := img.small(ctx, d)
	if err != nil {
		return nil, err
	}
	return image.Parse("", b)
}

// tar opens what a layer unpacks to.
func (img opened) tar(ctx context.Context, d image.Descriptor, report func(transfers.Progress)) (io.ReadCloser, error) {
	packed, err := img.open(ctx, d.Digest)
	if err != nil {
		return nil, err
	}
	plain, _, err := transport.Unpacked(&counted{packed, transfers.Progress{Step: "compare", Item: d.Digest.String(), Total: d.Size}, report})
	if err != nil {
		return nil, errors.Join(err, packed.Close())
	}
	return unpacked{bufio.NewReaderSize(plain, 64<<10), func() error { return errors.Join(plain.Close(), packed.Close()) }}, nil
}

type unpacked struct {
	io.Reader
	close func() error
}

func (u unpacked) Close() error { return u.close() }

type counted struct {
	io.Reader
	transfers.Progress
	report func(transfers.Progress)
}

func (c *counted) Read(b []byte) (int, error) {
	n, err := c.Reader.Read(b)
	c.Done += int64(n)
	c.report(c.Progress)
	return n, err
}
