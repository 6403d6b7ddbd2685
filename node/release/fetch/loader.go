package fetch

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"strings"

	"github.com/opencontainers/go-digest"

	"github.com/dockchains/dockchain/internal/kv"
	"github.com/dockchains/dockchain/node/author/authorlog"
	"github.com/dockchains/dockchain/node/image"
	"github.com/dockchains/dockchain/node/release/seed"
	"github.com/dockchains/dockchain/node/store"
)

// Engine loads images into the Docker Engine. It connects on demand.
type Engine interface {
	// LoadAs loads an image and returns its Docker image ID. It consults l.Yields before it moves a tag away from
	// another image.
	LoadAs(ctx context.Context, root image.Descriptor, src Source, l Loading) (id string, err error)
	// Ping returns an error if the Engine is unavailable.
	Ping(ctx context.Context) error
}

// Loading says how an image is put into the Docker Engine.
type Loading struct {
	Name     string // the REPO:TAG to give the image; empty to load it untagged
	Platform string // the platform to load; empty for the Engine's native one
	// Yields reports whether the tag Name may be moved away from the Docker image that currently has it. digests
	// identify that image. If Yields is nil, the tag may always be moved.
	Yields   func(digests []digest.Digest) bool
	Progress func(done, total int64)
	// Index is the upstream index of which the image is one platform, or nil.
	Index *image.Descriptor
}

// An Exporter writes an image to path, for example as an OCI layout. path may end in an image name, in skopeo's
// syntax. The default name is refName, such as "app:1.0". The root of a release has [image.AnnotationRelease].
type Exporter func(
	ctx context.Context, root image.Descriptor, src Source, path, refName, platform string,
	report func(item string, done, total int64),
) error

// loaderDeps are the dependencies of [loader].
type loaderDeps struct {
	Store     *store.Store
	Engine    Engine // loads images into Docker; nil without a Docker Engine
	Catalog   *authorlog.Catalog
	Inventory *seed.Inventory
}

// A loader loads images into the Docker Engine, and records where the names there came from.
type loader struct {
	deps loaderDeps
	log  *slog.Logger
}

// Load loads an image into the Docker Engine, and returns its name there, or its ID if it is untagged.
func (l *loader) Load(
	ctx context.Context, repo seed.Repo, root image.Descriptor, src Source, loading Loading,
) (string, error) {
	id, err := l.deps.Engine.LoadAs(ctx, root, src, loading)
	if err != nil || loading.Name == "" {
		return id, err
	}
	if err := l.recordLoaded(repo, loading.Name, id, root.Digest); err != nil {
		l.log.Warn("the next release may not get this name in the Docker Engine", "name", loading.Name, "err", err)
	}
	return loading.Name, nil
}

// loadedKey is the key prefix of records that map a Docker image name to "ID AUTHOR/REPO". They let a new release take
// over the name even after the old release's content is deleted.
const loadedKey = "loaded/"

// loadedRootKey is the key prefix of records that map a Docker image name to its image ID and the digest of its
// manifest or index.
const loadedRootKey = "loaded-root/"

func (l *loader) recordLoaded(repo seed.Repo, name, id string, root digest.Digest) error {
	return l.deps.Store.Storage().Update(func(tx kv.Txn) error {
		return errors.Join(tx.Set(loadedKey+name, []byte(id+" "+repo.String())),
			tx.Set(loadedRootKey+name, []byte(id+" "+root.String())))
	})
}

// isRelease reports whether the Docker image that is now tagged name comes from repo. digests identify that image by
// its index, manifest or config.
func (l *loader) isRelease(ctx context.Context, repo seed.Repo, name string, digests []digest.Digest) bool {
	var record string
	err := l.deps.Store.Storage().View(func(tx kv.Txn) error {
		b, err := tx.Get(loadedKey + name)
		record = string(b)
		return err
	})
	if id, of, _ := strings.Cut(record, " "); err == nil && of == repo.String() && slices.Contains(digests, digest.Digest(id)) {
		return true
	}
	for _, d := range digests {
		if l.isShared(repo, string(d)) {
			return true
		}
		at, err := l.deps.Store.ReleasesOfDigestBy(d, repo.Author)
		if err == nil && l.anyOfRepo(ctx, repo, at) {
			return true
		}
		for _, ih := range l.deps.Inventory.WithBlob(d) {
			at, err := l.deps.Store.ReleasesOfDigestBy(digest.Digest(ih.String()), repo.Author) // indexed alike
			if (err == nil && l.anyOfRepo(ctx, repo, at)) ||
				l.isShared(repo, ih.String()) {
				return true
			}
		}
	}
	return false
}

// isShared reports whether a log entry shares image, given by digest or infohash, from the upstream repository repo.
func (l *loader) isShared(repo seed.Repo, image string) bool {
	all, _, err := l.deps.Catalog.Shares.Of(image)
	return err == nil && slices.ContainsFunc(all, func(s authorlog.Sharer) bool {
		return s.Registry == string(repo.Author) && s.Repo == repo.Name
	})
}

func (l *loader) anyOfRepo(ctx context.Context, repo seed.Repo, places []store.ReleaseAt) bool {
	return slices.ContainsFunc(places, func(at store.ReleaseAt) bool {
		rec, err := l.deps.Catalog.RecordAt(ctx, at)
		return err == nil && rec.Repo == repo.Name
	})
}
